#!/usr/bin/env bats
# What users install: the Debian package, a release tarball and a clone, each in a system without sources or a
# compiler. Needs root and Debian's packages. ./test package runs it.
#
# The tests share one system. Each installs what it needs, unless that is already there.

bats_require_minimum_version 1.5.0

project=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
# shellcheck source=packages/install.sh
. "$project/packages/install.sh"
# shellcheck source=packages/root.sh
. "$project/packages/root.sh"
# shellcheck source=tests/lib/fast.sh
. "$project/tests/lib/fast.sh"

setup_file() {
	export R=$BATS_FILE_TMPDIR/root kubo='' CCACHE_NOHASHDIR=1 cached
	local release
	cd "$project" || return
	release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
	cached=${XDG_CACHE_HOME:-$HOME/.cache}/pinfs/$release-installed
	root_keep "$cached" "$release" packages/debian-installed || {
		[ "$?" -ne 77 ] || skip "the archive of Debian's packages does not answer"
		return 1
	}
	cp -a "$cached" "$R"
	(fast_package_environment && packages/build-deb) >"$BATS_FILE_TMPDIR/build.log" 2>&1 || {
		tail -n 40 "$BATS_FILE_TMPDIR/build.log"
		return 1
	}
	cp build-deb/pinfs_*.deb "$R/tmp/pinfs.deb"
	mkdir -p "$R/opt/test/bin"
	cp tests/package/journey.sh "$R/opt/test"
	if [ -x tests/peers/bin/ipfs ]; then
		kubo=/opt/test/bin/ipfs
		ln tests/peers/bin/ipfs "$R$kubo" 2>/dev/null || cp -L tests/peers/bin/ipfs "$R$kubo"
	fi
	root_run "$R" sh -c 'useradd --create-home alice && useradd --create-home bob'
	download || download || download
}

# download: fetches the packages that the tests install, so that no test depends on a download.
download() {
	root_run "$R" sh -c 'apt-get -qq update && apt-get -qq install --download-only /tmp/pinfs.deb curl'
}

teardown_file() {
	cp -u "$R"/var/cache/apt/archives/*.deb "$cached/var/cache/apt/archives" # so that the next run need not download them
}

teardown() {
	[ -z "${server:-}" ] || kill "$server"
	# A system that a failed test has left running would keep its lock, and so block the next run.
	! kill -0 "${booted:-none}" 2>/dev/null || root_halt
}

# journey PINFS: runs journey.sh as an ordinary user.
journey() {
	root_run "$R" --alone setpriv --reuid alice --regid alice --init-groups env HOME=/home/alice USER=alice \
		/opt/test/journey.sh "$1" "$kubo" 3>&-
}

install_deb() {
	root_run "$R" apt-get install -q -y "$1"
}

need_package() {
	[ -e "$R/usr/bin/pinfs" ] || install_deb /tmp/pinfs.deb
}

# need_peer: installs the package, and gives alice a configuration with a pin.
need_peer() {
	need_package
	[ -e "$R/home/alice/.ipfs-cluster" ] || journey pinfs
}

# need_dependencies: installs the packages that pinfs depends on, without pinfs.
need_dependencies() {
	[ ! -e "$R/usr/bin/fusermount3" ] || return 0
	install_deb /tmp/pinfs.deb
	root_run "$R" apt-get purge -q -y pinfs
}

# runs USER: prints a word that changes with each start of the service.
runs() {
	root_booted systemctl show -P InvocationID "pinfs@$1"
}

# install_from SOURCE PREFIX [meson options]: with the options of the build "fast" of ./test, so that ccache has all
# objects.
install_from() {
	cd "$1" || return
	(fast_environment && meson setup -Dbuildtype=plain -Dwerror=true -Dtests=disabled --prefix="$2" "${@:3}" build)
	ninja -C build
	DESTDIR=$R meson install -C build --no-rebuild --quiet
}

@test "lintian finds no error in the package" {
	run -0 lintian --allow-root --fail-on error --display-level '>=warning' "$project"/build-deb/pinfs_*.deb
	echo "$output"
}

@test "the package has the manual, the news, the unit, and completion for bash and zsh" {
	run -0 dpkg-deb -c "$R/tmp/pinfs.deb"
	for file in man1/pinfs.1.gz man5/pinfs.json.5.gz man7/pinfs-{files,http,tree}.7.gz system/pinfs@.service \
		bash-completion/completions/pinfs zsh/vendor-completions/_pinfs doc/pinfs/{NEWS,SECURITY,docs/{http,kubo}}.md; do
		[[ $output == *"/$file"* ]] || {
			echo "there is no $file"
			false
		}
	done
}

@test "apt install ./pinfs.deb installs everything needed to mount, pin, back up and restore" {
	install_deb /tmp/pinfs.deb
	run ! root_run "$R" sh -c 'command -v cc || command -v meson'
	journey pinfs
}

@test "an upgrade keeps configuration and pins, and restarts the peers that run as services" {
	local next=$BATS_TEST_TMPDIR/next before failed
	need_peer
	cp "$R/home/alice/.ipfs-cluster/identity.json" "$BATS_TEST_TMPDIR"
	dpkg-deb -R "$R/tmp/pinfs.deb" "$next"
	sed -i 's/^Version: .*/&+next/' "$next/DEBIAN/control"
	find "$next" -name 'pinfs@.service' -exec sed -i 's/^Description=/&next /' {} +
	dpkg-deb --root-owner-group -b "$next" "$R/opt/next.deb" # the service has a private /tmp
	root_boot "$R"
	root_booted systemctl start pinfs@alice
	run ! root_booted systemctl start pinfs@bob # a user without a configuration
	before=$(runs alice) failed=$(runs bob)

	run -0 root_booted apt-get install -q -y /opt/next.deb
	echo "$output"
	[[ $output != *daemon-reload* ]]
	root_booted dpkg -s pinfs | grep -x 'Version: .*+next'
	root_booted systemctl show -P Description pinfs@alice | grep next
	root_booted systemctl is-active pinfs@alice
	[ "$(runs alice)" != "$before" ]
	[ "$(runs bob)" = "$failed" ]
	root_booted setpriv --reuid alice --regid alice --clear-groups sh -c 'cmp ~alice/kept.json ~alice/pinfs/pins/*.json'
	root_halt
	cmp "$BATS_TEST_TMPDIR/identity.json" "$R/home/alice/.ipfs-cluster/identity.json"
}

# soon CMD...: repeats CMD until it succeeds, for at most a minute.
soon() {
	local end=$((SECONDS + 60))
	until "$@" >/dev/null; do
		[ "$SECONDS" -lt "$end" ]
		sleep 0.1
	done
}

# restarted N UNIT: whether systemd has restarted the unit that often.
restarted() {
	[ "$(root_booted systemctl show -P NRestarts "$2")" -ge "$1" ]
}

# site FOLDER: makes a copy of Kubo's site there, with the Kubo of the tests in the archive.
site() {
	local name version
	name=$(sed -n 's/.*  \(kubo_v.*amd64.*\)/\1/p' packages/kubo.sha512)
	version=${name#kubo_v} version=${version%%_*}
	mkdir -p "$1/kubo/v$version"
	tar -c -I 'gzip -1' --transform 's,^,kubo/,' -C tests/peers/bin ipfs >"$1/kubo/v$version/$name"
	(cd "$1/kubo/v$version" && sha512sum "$name")
}

# alice COMMAND [ARGUMENTS...]: runs COMMAND in a shell of this user in the booted system.
alice() {
	root_booted setpriv --reuid alice --regid alice --clear-groups env HOME=/home/alice sh -ec "$1" _ "${@:2}"
}

# alice_pins_content IPFS [OPTION...]: adds content to that Kubo, where the peer pins it.
alice_pins_content() {
	local cid
	# shellcheck disable=SC2016 # for the shell inside
	cid=$(alice 'date +%N | "$@" add -Q --pin=false --cid-version=1' "$@")
	# shellcheck disable=SC2016
	alice 'touch ~/pinfs/pins/$1.json
		timeout 60 sh -c "until [ -e ~/pinfs/status/by/pinned/$1.json ]; do sleep 0.1; done"' "$cid"
}

# alice_loses_all_and_restores: the services save an archive outside the home folder, and restore it as a new peer.
alice_loses_all_and_restores() {
	root_booted install -d -o alice /mnt/usb
	alice 'mkdir ~/pinfs/files/notes; echo milk >~/pinfs/files/notes/list; echo /mnt/usb >~/pinfs/archive/save'
	root_booted systemctl stop pinfs-kubo@alice pinfs@alice
	alice 'rm -r ~/.ipfs-cluster ~/.ipfs ~/.local/share/pinfs/repository; pinfs --init'
	root_booted systemctl start pinfs-kubo@alice pinfs@alice
	alice 'test ! -e ~/pinfs/files/notes; echo /mnt/usb >~/pinfs/archive/restore; grep -x milk ~/pinfs/files/notes/list'
}

@test "the service for Kubo runs the Kubo that a user has installed by one command, unless another one is used" {
	local at=$BATS_TEST_TMPDIR/site unit=pinfs-kubo@alice
	[ -n "$kubo" ] || skip "Kubo is not installed in tests/peers/bin"
	need_package

	# A user without Kubo gets it by one command, and the service starts it before the peer, at a free port.
	cd "$project"
	site "$at" >"$R/usr/lib/pinfs/kubo.sha512"
	rm -rf "$R"/home/alice/{.ipfs,.ipfs-cluster,kept.json}
	root_run "$R" apt-get install -q -y curl
	python3 -m http.server --bind 127.0.0.1 --directory "$at" 21599 >"$at.log" 2>&1 3>&- 9>&- &
	server=$!
	timeout 20 sh -c 'until curl -sf http://127.0.0.1:21599 >/dev/null; do sleep 0.1; done'
	root_run "$R" setpriv --reuid alice --regid alice --init-groups env HOME=/home/alice \
		PINFS_KUBO_SITE=http://127.0.0.1:21599 sh -c 'pinfs-kubo install && pinfs --init'

	root_boot "$R"
	root_booted systemd-run --unit=busy --socket-property=ListenStream=127.0.0.1:5001 sleep infinity
	root_booted systemctl enable --now pinfs-kubo@alice pinfs@alice
	alice_pins_content /home/alice/.local/share/pinfs/ipfs
	root_booted systemctl stop busy.socket busy.service # A port that never answers delays a first start.
	alice_loses_all_and_restores
	root_booted systemctl disable --now pinfs-kubo@alice pinfs@alice
	alice 'pinfs --init --no-owner-only' # A peer whose Kubo has a socket ignores any Kubo at the port.
	root_halt
	kill "$server"
	server=

	# The service does not fail if another Kubo is used, and otherwise tries again until it can start.
	root_boot "$R"
	# shellcheck disable=SC2016 # for the shell inside
	root_booted sh -ec '"$1" init --empty-repo --profile=server,test && "$1" config Addresses.API /ip4/127.0.0.1/tcp/5001' _ "$kubo"
	root_booted systemd-run --unit=other --service-type=notify -E HOME=/root "$kubo" daemon --offline
	root_booted systemctl enable --now "$unit" pinfs@alice
	[ "$(root_booted systemctl show -P ActiveState "$unit")" = inactive ]
	alice_pins_content "$kubo" --api=/ip4/127.0.0.1/tcp/5001
	root_booted systemctl stop other pinfs@alice
	alice 'rm -f ~/.ipfs-cluster/kubo-id' # The other Kubo is gone for good.

	mv "$R/home/alice/.local/share/pinfs/ipfs" "$R/home/alice/program"
	echo PINFS_KUBO_SITE=http://127.0.0.1:21599 >"$R/etc/default/pinfs-alice" # the server has ended
	# shellcheck disable=SC2016
	root_booted sh -ec 'mkdir "/run/systemd/system/$1.service.d"
		printf "[Service]\nRestartSec=100ms\n" >"/run/systemd/system/$1.service.d/soon.conf"
		systemctl daemon-reload' _ "$unit"
	run ! root_booted systemctl start "$unit"
	soon restarted 8 "$unit"
	mv "$R/home/alice/program" "$R/home/alice/.local/share/pinfs/ipfs"
	soon root_booted systemctl is-active "$unit"
	root_halt
	rm -r "$R/etc/default/pinfs-alice" "$R/home/alice/.ipfs" # its API has another port than that of the next tests
}

@test "removal keeps configuration and pins, and purge says what remains" {
	need_peer
	echo IPFS_CLUSTER_PATH=/srv/pinfs >"$R/etc/default/pinfs-alice"
	mkdir -p "$R/srv/pinfs/lmdb"
	root_run "$R" apt-get remove -q -y pinfs
	[ ! -e "$R/usr/bin/pinfs" ]
	[ -s "$R/home/alice/.ipfs-cluster/lmdb/data.mdb" ]
	run -0 root_run "$R" apt-get purge -q -y pinfs
	[[ $output == *"are kept: /home/alice/.ipfs-cluster /srv/pinfs /etc/default/pinfs-alice"* ]]
	[ -s "$R/home/alice/.ipfs-cluster/lmdb/data.mdb" ]
}

@test "a release tarball installed in /usr/local mounts, pins, backs up and restores" {
	local at=$BATS_TEST_TMPDIR/dist
	need_dependencies
	git clone -q "file://$project" "$at"
	meson setup -Dtests=disabled "$at/build" "$at"
	meson dist -C "$at/build" --no-tests --formats gztar
	mkdir "$at/tar"
	tar -xzf "$at"/build/meson-dist/pinfs-*.tar.gz -C "$at/tar" --strip-components 1
	install_from "$at/tar" /usr/local
	grep -qF "$(git -C "$at" rev-parse HEAD | cut -c 1-12)" "$R/usr/local/bin/pinfs" # a tarball knows its commit
	journey /usr/local/bin/pinfs
}

@test "a clone without libraft, installed in a prefix of its own, works the same and writes nothing elsewhere" {
	local at=$BATS_TEST_TMPDIR/clone
	need_dependencies
	git clone -q "file://$project" "$at"
	touch "$BATS_TEST_TMPDIR/before"
	install_from "$at" /opt/pinfs -Draft=disabled
	run -0 find "$R" -path "$R/opt/pinfs" -prune -o -cnewer "$BATS_TEST_TMPDIR/before" -type f -print
	[ -z "$output" ]
	root_run "$R" /opt/pinfs/bin/pinfs --version | grep ' without raft$'
	journey /opt/pinfs/bin/pinfs
}

# of_image WORD: prints the instructions of this kind in the last stage of the Containerfile.
of_image() {
	awk -v word="$1" '$1 == "FROM" { n = 0 } $1 == word { sub(/^[A-Z]+ /, ""); line[n++] = $0 }
		END { for (i = 0; i < n; i++) print line[i] }' "$project/packages/Containerfile"
}

@test "the steps of the Containerfile make a system in which a peer runs without FUSE" {
	local step
	local -a settings
	read -ra settings < <(of_image ENV)
	cp "$project"/build-deb/pinfs_*.deb "$R/tmp/pinfs.deb"
	while read -r step; do
		root_run "$R" sh -ec "$step" </dev/null
	done < <(of_image RUN)
	# shellcheck disable=SC2016 # for the shell inside
	root_run "$R" --alone bash -ec 'rm -f /dev/fuse
		command=$1 ask="exec 3<>/dev/tcp/127.0.0.1/9094 && printf \"GET /id HTTP/1.0\r\n\r\n\" >&3 && grep peername <&3"
		setpriv --reuid pinfs --regid pinfs --clear-groups env "${@:2}" sh -c "$command" &
		for ((i = 0; i < 1200; i++)); do
			! bash -c "$ask" 2>/dev/null || exit 0
			sleep 0.05
		done
		exit 1' _ "$(of_image CMD)" "${settings[@]}" 3>&-
}
