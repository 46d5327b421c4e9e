# shellcheck shell=bash
# bash completion for pinfs(1).

_pinfs() {
	local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD - 1]} key='' head=''
	COMPREPLY=()
	# "config=/srv" comes as three words.
	if [ "$cur" = = ]; then
		key=${prev##*,} cur=
	elif [ "$prev" = = ]; then
		key=${COMP_WORDS[COMP_CWORD - 2]##*,}
	fi
	case $key in
	config | archive)
		compopt -o filenames
		mapfile -t COMPREPLY < <(compgen -d -- "$cur")
		return
		;;
	access | write | backup)
		mapfile -t COMPREPLY < <(compgen -g -- "$cur")
		return
		;;
	esac
	case $prev in
	-o)
		[[ $cur != *,* ]] || head=${cur%,*},
		compopt -o nospace
		mapfile -t COMPREPLY < <(compgen -P "$head" \
			-W 'config= archive= offline ro fresh salvage access= write= backup= allow_other' -- "${cur##*,}")
		return
		;;
	--consensus)
		mapfile -t COMPREPLY < <(compgen -W 'crdt raft' -- "$cur")
		return
		;;
	--http-rights)
		mapfile -t COMPREPLY < <(compgen -W 'mount all' -- "$cur")
		return
		;;
	--peers | --bootstrap | --join)
		return
		;;
	esac
	if [[ $cur = -* ]]; then
		mapfile -t COMPREPLY < <(compgen -W '-f -d -o --init --force --consensus --peers --bootstrap --join --on-demand
			--no-trust --no-mount --custom-secret --randomports --http-rights --owner-only --no-owner-only
			--new-secret --check --export --version --help' -- "$cur")
	else
		compopt -o filenames
		mapfile -t COMPREPLY < <(compgen -d -- "$cur")
	fi
}
complete -F _pinfs pinfs
