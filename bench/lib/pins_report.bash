# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/pins and the files that it sources
# Prints the results of bench/pins as Markdown, with the functions of files_report.bash. pins_rows.bash describes the
# lines of $results.

field_number+=([peer_cpu]=6 [calls]=7)

# has_targets LABEL: whether the system is a build of pinfs with a new repository.
has_targets() {
	[[ $(kind_of "$1") = pinfs && $1 != old-repository ]]
}

# share_of_go FIELD ROW LABEL SIZE LIMIT: prints the result as a share of the Go peer's. Only pinfs gets a verdict.
share_of_go() {
	local share
	[ "$3" != go ] || return 0
	share=$(quotient "$(result "$1" "$2" "$3" "$4")" "$(result "$1" "$2" go "$4")")
	if has_targets "$3"; then
		verdict "$share" "" "$5"
	else
		with_unit "$share" ""
	fi
}

# pins_report_line ROW LABEL SIZE
pins_report_line() {
	local field target=
	local -a figures=()
	for field in seconds cpu peer_cpu calls; do
		figures+=("$(with_unit "$(result "$field" "$@")" "")")
	done
	[ "$2" != kubo ] || figures[2]=
	! has_targets "$2" || target="≤ ${row_target[$1]}, ≤ 1"
	print_line "${row_title[$1]}" "$(task_size "$1" "" "$3")" "${system_title[$2]}" "${figures[@]}" \
		"$(share_of_go seconds "$@" "${row_target[$1]}")" "$(share_of_go cpu "$@" 1)" "$target"
}

# pins_report_size SIZE
pins_report_size() {
	local row label
	echo
	print_head work pins system seconds "CPU seconds" "... of the peer" "calls per pin" "share of Go's time" \
		"share of Go's CPU" targets
	for row in "${chosen_rows[@]}"; do
		for label in "${systems[@]}"; do
			pins_report_line "$row" "$label" "$1"
		done
	done
}

# An import also transfers and checks the content, so only the unpins have a target.
pins_report_layout() {
	local row new old share cell target
	printf '\n%s\n\n' "The time of pinfs with a new repository, and with one of 0.4.0:"
	print_head work new 0.4.0 share target
	for row in "${chosen_rows[@]}"; do
		new=$(result seconds "$row" pinfs) old=$(result seconds "$row" old-repository)
		share=$(quotient "$new" "$old")
		cell=$(with_unit "$share" "") target=
		[[ $row != @(unpin|batch) ]] || cell=$(verdict "$share" "" 0.65) target="≤ 0.65"
		print_line "${row_title[$row]}" "$(with_unit "$new" " s")" "$(with_unit "$old" " s")" "$cell" "$target"
	done
}

# growth_cell FIELD ROW LABEL
growth_cell() {
	with_unit "$(quotient "$(result "$@")" "$(result_of_tenth "$@")")" x
}

pins_report_growth() {
	local row label
	local -a cells
	printf '\n%s\n\n' "The growth of the time / of the CPU time, from a tenth of the pins to all:"
	print_systems_head
	for row in "${chosen_rows[@]}"; do
		cells=()
		for label in "${systems[@]}"; do
			cells+=("$(growth_cell seconds "$row" "$label") / $(growth_cell cpu "$row" "$label")")
		done
		print_line "${row_title[$row]}" "${cells[@]}"
	done
}

pins_report_print() {
	echo "Medians by \`bench/pins\`. Rounds: $(rounds_measured); scale: $scale; CPUs: $(nproc); Linux $(uname -r)."
	echo "The CPU time is that of the peer and its Kubo."
	if system_is_chosen go && grep -qsw -e -l "$go.flags"; then
		echo "The Go peer was built without inlining, which favours pinfs. \`tests/peers/build.sh\` builds it again."
	fi
	pins_report_size "$scale"
	! system_is_chosen pinfs || ! system_is_chosen old-repository || pins_report_layout
	row_is_chosen growth || return 0
	pins_report_size "$(size_times "$scale" 0.1)"
	pins_report_growth
}
