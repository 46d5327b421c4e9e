# shellcheck shell=bash disable=SC2154 # The other libraries set these variables.
# Runs the examples of a page as they are printed, as the ordinary users of two machines. Load it after common, source
# and hosts. In the code blocks of the page:
#
# - A line that begins with "alice$ " or "bob$ " is a command of that user, which must succeed. The shell of each user
#   keeps its variables and its working folder, and refuses variables that were never set.
# - The lines after a command are its whole output, in which "..." stands for any text within a line. Two spaces
#   also stand for a line end, because ls prints columns only to a terminal.
# - The prompt "$ " is alice's. A command continues after a line that ends with a backslash.
# - A block of the language "sh" has commands of alice without prompts, and one of "text" the output of the last command.
#   A block of "json" has no commands, nor has a block without prompts in a manual page.
# - A command is repeated until it has that output only if its comment says "few seconds".
# - ./run gets a terminal of its own in the source folder, where each of its lines must appear. ./test is not run,
#   and ./run --limit and ./run --init are ordinary commands.
# - ./run -o archive=... gets another terminal. pid_of HOME.view prints its process ID.
# - The shortened invitation of ./run --join stands for the one that a command has printed last.
# - /mnt stands for $disks, in which alice can write to the folders usb and nas.

declare -gA machine_of=([alice]=1 [bob]=2) account_of=([alice]=user [bob]=other)
any_output='(any output)'

# home WHO, terminal WHO: print the home folder of the user, and the file with the output of ./run.
home() {
	echo "$BATS_FILE_TMPDIR/$BATS_TEST_NUMBER-$1"
}

terminal() {
	echo "$(home "$1").log"
}

# users_make: gives each user a home folder with the sources, in which ./run has built this pinfs.
users_make() {
	local who path=$PATH
	for who in "${!machine_of[@]}"; do
		rm -rf "${BATS_TEST_TMPDIR:?}/bin"
		source_folder "$(home "$who")/src/pinfs"
		mv "$BATS_TEST_TMPDIR/bin" "$(home "$who")"
		ln -sf "$peers_bin/ipfs" "$(home "$who")/bin"
		echo "PWD=$(home "$who")" >"$(home "$who")/.session"
		chown -hR "${account_of[$who]}:" "$(home "$who")"
	done
	PATH=$path
	disks=$BATS_FILE_TMPDIR/$BATS_TEST_NUMBER-mnt
	install -d -o "${account_of[alice]}" "$disks"/{usb,nas}
}

# install_pinfs WHO: puts the command pinfs into the PATH of the user.
install_pinfs() {
	ln -s "$PINFS" "$(home "$1")/bin/pinfs"
}

# entering WHO: sets $becoming to the words that run a command as that user, in the source folder.
entering() {
	becoming "${account_of[$1]}"
	becoming=(nsenter --target "$(host_pid "${machine_of[$1]}")" --net -- "${becoming[@]}"
	env -C "$(home "$1")/src/pinfs" HOME="$(home "$1")" PATH="$(home "$1")/bin:$PATH" CLUSTER_PEERNAME="$1-pc")
}

# at WHO COMMANDS: runs the commands in the shell of the user. ~/.session has its variables, except for read-only ones.
at() {
	local -a becoming
	entering "$1"
	"${becoming[@]}" timeout $((60 * PINFS_SLOW)) bash -a -e -u -o pipefail -c ". ~/.session; cd \"\$PWD\"
		trap 'export -p | grep -vE \"^declare -i?rx \" >~/.session' EXIT
		$2" </dev/null 3>&-
}

# pattern_of TEXT: prints the regular expression for an output that the page shows.
pattern_of() {
	sed 's/[][\\.*^$+?(){}|]/\\&/g; s/\\\.\\\.\\\./[[:print:]]*/g; s/  /[[:space:]]+/g' <<<"$1"
}

# prints WHO COMMAND OUTPUT: whether the command succeeds with this output. Sets $printed.
prints() {
	printed=$(at "$1" "$2" 2>&1) || return
	[[ $3 == "$any_output" || $printed =~ ^$(pattern_of "$3")$ ]]
}

# start WHO COMMAND OUTPUT: starts ./run, and waits for each line of the output, and for the mount.
start() {
	local -a becoming
	local line
	entering "$1"
	: >"$(terminal "$1")"
	"${becoming[@]}" bash -c "exec $2" >>"$(terminal "$1")" 2>&1 3>&- &
	echo $! >"$(home "$1").pid"
	while IFS= read -r line; do
		[ -z "$line" ] || wait_for 40 grep -Ex "$(pattern_of "$line")" "$(terminal "$1")"
	done <<<"$3"
	wait_for 40 mounted "$(home "$1")/pinfs"
}

# has_view WHO: whether the view of an archive is mounted at ~/old.
has_view() {
	grep -qF " $(home "$1")/old fuse.pinfs-archive " /proc/self/mounts
}

# start_view WHO COMMAND: starts ./run for the view of an archive, and waits for its mount.
start_view() {
	local -a becoming
	entering "$1"
	"${becoming[@]}" bash -c "exec $2" >"$(home "$1").view.log" 2>&1 3>&- &
	echo $! >"$(home "$1").view.pid"
	wait_for 40 has_view "$1"
}

# stop WHO: ends ./run, if it runs, and a view that a failed example has left.
stop() {
	local pid
	! has_view "$1" || fusermount3 -uz "$(home "$1")/old"
	[ -e "$(home "$1").pid" ] || return 0
	pid=$(pid_of "$(home "$1")")
	rm "$(home "$1").pid"
	kill -TERM "$pid" || true
	wait_for 30 gone "$pid"
}

# unmount WHO: ends a pinfs that an example has started in the background, and waits until the user has none.
unmount() {
	! mounted "$(home "$1")/pinfs" || fusermount3 -uz "$(home "$1")/pinfs"
	wait_for 30 fails pgrep -x -u "${account_of[$1]}" pinfs
}

# type_command WHO COMMAND OUTPUT
type_command() {
	local status=0 kind=$2
	echo "$1\$ $2"
	[[ $2 != "./run --limit"* && $2 != "./run --init"* ]] || kind=ordinary
	case $kind in
	./test*) [ -x "$project/test" ] ;;
	'./run -o archive='*) start_view "$1" "$2" ;;
	./run*) start "$1" "${2/pinfs1*.../${invitation:-}}" "$3" ;;
	*)
		printed=
		if [[ $2 == *\#*"few seconds"* ]]; then
			wait_for 60 prints "$@" || status=$?
		else
			prints "$@" || status=$?
		fi
		[ -z "$printed" ] || echo "$printed"
		[ "$status" -eq 0 ] || {
			printf 'the command has failed, or the page shows another output:\n%s\n' "$3"
			return "$status"
		}
		[[ ! $printed =~ --join\ (pinfs1[a-z0-9]+) ]] || invitation=${BASH_REMATCH[1]}
		;;
	esac
}

# section_of PAGE [HEADING]: prints the page, or the lines between that heading and the next one. Code blocks lose their
# indentation, and the source of a manual page its doubled backslashes.
section_of() {
	awk -v wanted="${2:-}" '
		/^ *```/ { inside = !inside; indentation = index($0, "`") - 1; $0 = $1 }
		inside && !/^```/ { $0 = substr($0, indentation + 1) }
		!inside && /^##?#? / { heading = substr($0, length($1) + 2) }
		wanted == "" || heading == wanted' "$project/$1" |
		if [[ $1 == *.scd ]]; then sed 's/\\\\/\\/g'; else cat; fi
}

# block_of PAGE HEADING N: prints the code block number N of that section, and fails if there is none.
block_of() {
	section_of "$1" "$2" | awk -v wanted="$3" '/^```/ { fences++; next } fences == 2 * wanted - 1' | grep .
}

# page_open PAGE [HEADING]: reads the commands of the page, or those of one section. type_until and type_rest run them
# in order.
page_open() {
	local line inside='' begun='' language='' prompt='^(alice|bob|carol|dave)?\$ (.*)'
	typists=() commands=() outputs=() next=0
	while IFS= read -r line; do
		line=${line//\/mnt\//${disks:-/mnt}/}
		if [[ $line == '```'* ]]; then
			inside=$((!inside)) begun='' language=${line:3}
		elif [ "$inside" != 1 ] || [ -z "$line" ] || [ "$language" = json ]; then
			continue
		elif [[ ${commands[*]: -1} == *\\ ]]; then
			commands[-1]+=$'\n'$line
		elif [ "$language" = sh ]; then
			typists+=(alice) commands+=("$line") outputs+=('')
		elif [[ $line =~ $prompt ]]; then
			typists+=("${BASH_REMATCH[1]:-alice}") commands+=("${BASH_REMATCH[2]}") outputs+=('') begun=1
		elif [ -n "$begun" ] || [ "$language" = text ]; then
			outputs[-1]+=${outputs[-1]:+$'\n'}$line
		elif [[ $1 != *.scd ]]; then
			echo "$1 has an example without the prompt of alice or bob: $line"
			return 1
		fi
	done < <(section_of "$@")
	[ "${#commands[@]}" -gt 0 ]
}

# fill_in [PLACEHOLDER VALUE]...: replaces these texts in the commands and outputs that were read.
fill_in() {
	while [ $# -gt 0 ]; do
		commands=("${commands[@]//"$1"/"$2"}") outputs=("${outputs[@]//"$1"/"$2"}")
		shift 2
	done
}

# section_open PAGE HEADING [PLACEHOLDER VALUE]...: like page_open and fill_in, for a page that leaves outputs out.
# Where it shows none, the command may print anything.
section_open() {
	local i
	stage "$1: $2"
	page_open "$1" "$2"
	for i in "${!outputs[@]}"; do
		: "${outputs[i]:=$any_output}"
	done
	fill_in "${@:3}"
}

# type_section PAGE HEADING [PLACEHOLDER VALUE]...: opens such a section, and runs all its commands.
type_section() {
	section_open "$@"
	type_rest
}

# type_until TEXT: runs the commands before the next one that contains the text. Fails if there is no such command.
type_until() {
	while [ "$next" -lt "${#commands[@]}" ]; do
		[[ ${commands[next]} != *"$1"* ]] || return 0
		type_next
	done
	echo "the page has no further command with: $1"
	return 1
}

# type_rest: runs all remaining commands.
type_rest() {
	while [ "$next" -lt "${#commands[@]}" ]; do
		type_next
	done
}

# type_next: runs one command, or skips it if its user is $absent.
type_next() {
	[ "${typists[next]}" = "${absent:-}" ] || type_command "${typists[next]}" "${commands[next]}" "${outputs[next]}"
	next=$((next + 1))
}
