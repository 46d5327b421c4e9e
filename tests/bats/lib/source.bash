# shellcheck shell=bash disable=SC2154 # common.bash sets the variables.
# A source folder for journeys of ./run. Load it after common.

# source_folder AT: makes AT look like a clone in which ./run has built this pinfs.
source_folder() {
	local page name
	mkdir -p "$1"/{daemon,docs,build-release/{daemon,docs/man}} "$BATS_TEST_TMPDIR/bin"
	cp -r "$project"/{run,packages,README.md,NEWS.md,SECURITY.md} "$1"
	cp "$project"/daemon/*.service.in "$1/daemon"
	cp -r "$project"/docs/{man,installing.md} "$1/docs"
	for page in "$1"/docs/man/*.scd; do
		name=$(basename "$page" .scd)
		scdoc <"$page" >"$1/build-release/docs/man/$name"
	done
	(cd "$1" && pwd -P >build-release/source)
	ln -s "$PINFS" "$1/build-release/daemon/pinfs"
	# A link to true or false would not do, because some coreutils are one program that acts by its name.
	printf '#!/bin/sh\n' >"$BATS_TEST_TMPDIR/bin/ninja"
	printf '#!/bin/sh\nexit 1\n' >"$BATS_TEST_TMPDIR/bin/ipfs" # install_kubo.bats has tests with Kubo
	chmod +x "$BATS_TEST_TMPDIR"/bin/{ninja,ipfs}
	PATH=$BATS_TEST_TMPDIR/bin:$PATH
}
