# shellcheck shell=bash disable=SC2154 # common.bash sets the variables.
# Reads the files that the manual tells a user to create. Load it after common.

# printed_file PAGE PATH: prints the code block that follows "`~/PATH`:" in the page. Fails if there is none.
printed_file() {
	awk -v introduction="\`~/$2\`:" '
		index($0, introduction) { is_next = 1 }
		is_next && /^```/ { if (inside++) exit; next }
		inside
		END { exit !inside }' "$project/$1"
}
