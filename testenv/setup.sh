#!/bin/sh
# Prepares this host for `make up` and `make test`. It installs a Docker engine and
# Maven, and also mmdebstrap if no container registry is reachable.
#
#   setup.sh            lists and installs the missing prerequisites
#   setup.sh --tests    also installs the test dependencies: PostgreSQL for the calculator's
#                       state, promtool for the alert rules, age, kcat, ssh, Python and a JDK
#   setup.sh --pulumi   also installs the Pulumi CLI, for interoperability tests
#   setup.sh --browser  also installs Chromium and axe-core, for the tests of web pages
#   setup.sh --clients  also installs confluent-kafka and kcat, for the soak tests with librdkafka clients
#   setup.sh --s3       also installs Python's venv module, for the soak test with an S3 mock server
#   setup.sh --vm       also installs QEMU and the tools that build its disks, for the soak test with a virtual machine
#   setup.sh --all      combines --tests, --pulumi, --browser, --clients, --s3 and --vm
#   setup.sh --spark    installs only the build tools for the Spark job: Maven and a JDK
#   setup.sh --race     installs only a C compiler, for the race detector
#   setup.sh --lint     installs only ShellCheck, for `make check`
#   setup.sh --own      installs only Maven, for stacks on your own machines; also runs on macOS
#   setup.sh --check    lists the missing prerequisites without installing them; accepts the other flags
#
# If it cannot install something, it prints a single error and makes no changes.
# It is safe to interrupt the script and run it again.
set -eu

go_needed=26 # Go 1.26, as in go.mod
root=$(cd "$(dirname "$0")/.." && pwd)
log=$root/.weir/setup.log
pulumi_module=$root/.ci/tools/pulumi
axe_module=$root/.ci/tools/axe
confluent_kafka=2.16.2
shellcheck=0.9.0 # as in Debian 12 and Ubuntu 24.04, which the workflows use
dockerd_log=/var/log/weir-dockerd.log
dockerd_pid=/run/weir-dockerd.pid

has() { command -v "$1" >/dev/null 2>&1; }

# On Debian, /usr/sbin is not on the PATH of regular users.
has_server() { has "$1" || [ -x "/usr/sbin/$1" ]; }

# fail CAUSE [HINT] prints an error and exits.
fail() {
    printf 'weir: %s\n' "$1" >&2
    [ -z "${2-}" ] || printf 'hint: %s\n' "$2" >&2
    exit 1
}

check_computer() {
    how="install Go 1.$go_needed or newer (go.dev/doc/install) and put its bin directory first in PATH"
    has go || fail "Go is not installed" "$how"
    # Run outside any module; otherwise an old Go would download a newer toolchain.
    version=$(cd / && GOTOOLCHAIN=local go env GOVERSION 2>/dev/null) || version=unknown
    minor=$(expr "$version" : 'go1\.\([0-9]*\)') || minor=0
    case $version in
    devel*) ;;
    *) [ "$minor" -ge "$go_needed" ] || fail "Go is too old: found $version" "$how" ;;
    esac
    case $own$(uname -s) in
    yes* | Linux) ;;
    Darwin) fail "the local stack and the tests require Linux, because macOS cannot reach the containers' IP addresses" \
        "use a Debian or Ubuntu virtual machine; to manage only your own machines, run \`make setup SETUP=--own\`" ;;
    *) fail "the local stack and the tests require Linux (Debian or Ubuntu), but this host runs $(uname -s)" ;;
    esac
    has git || fail "Git is not installed" "on Debian or Ubuntu, run \`apt-get install git\`"
    [ -z "$own" ] || return 0
    case $(docker --version 2>/dev/null) in
    *odman*) fail "the docker command on this host is Podman, which cannot boot weir's containers" \
        "replace the package podman-docker with docker.io; Podman itself can stay installed" ;;
    esac
}

engine_answers() { has docker && docker info >/dev/null 2>&1; }

# image prints the name of the machine image. The digest must match the one in testenv/image.go.
image() {
    printf 'weir-machine:%.12s' "$(cd "$root/testenv/image" && cat Dockerfile configure.sh packages | sha256sum)"
}

# The Docker CLI may use a proxy that the engine does not. If a proxy is set, treat the registry as
# unreachable, so that mmdebstrap is installed as a fallback.
registry_answers() {
    docker image inspect debian:bookworm-slim >/dev/null 2>&1 ||
        { [ -z "${HTTPS_PROXY-}${https_proxy-}" ] && timeout 10 docker manifest inspect debian:bookworm-slim >/dev/null 2>&1; }
}

pulumi_version() { sed -n 's|^.*github.com/pulumi/pulumi/pkg/v3 \(v[0-9.]*\).*$|\1|p' "$pulumi_module/go.mod"; }

axe_version() { sed -n 's|.*"axe-core": "\([0-9.]*\)".*|\1|p' "$axe_module/package.json"; }

# survey records the missing prerequisites in packages, engine_missing, pulumi_missing, axe_missing,
# promtool_missing, shellcheck_missing and librdkafka_missing, and sets plan to a description for the user.
survey() {
    packages= engine_missing= pulumi_missing= axe_missing= promtool_missing= shellcheck_missing= librdkafka_missing= plan=
    mmdebstrap="mmdebstrap debian-archive-keyring"
    [ "$(id -u)" = 0 ] || mmdebstrap="$mmdebstrap uidmap"

    if [ -n "$lint" ]; then
        survey_shellcheck
        return
    fi
    if [ -n "$race" ]; then
        c_compiler_works || need "gcc libc6-dev" "to build the tests with the race detector"
        return
    fi
    if [ -n "$own" ]; then
        : # no containers are needed
    elif ! engine_answers; then
        engine_missing=yes
        has docker && has_server dockerd && has_server iptables || need "docker.io iptables" "the distribution's Docker engine"
        [ "$(id -u)" = 0 ] && add "start the Docker engine" || add "start the Docker engine and give $(id -un) access to it, which is equivalent to root access"
        # install_all checks whether mmdebstrap is needed after it has started the engine.
        has mmdebstrap || add "$mmdebstrap: to build the machine image from Debian packages, if no container registry is reachable"
    elif ! docker image inspect "$(image)" >/dev/null 2>&1 && ! has mmdebstrap && ! registry_answers; then
        need "$mmdebstrap" "to build the machine image from Debian packages, because no container registry is reachable"
    fi
    has mvn || need maven "to download the cluster software"
    if [ -n "$tests$spark" ] && ! new_javac; then need "$(jdk)" "to compile the Spark job"; fi
    if [ -n "$spark" ]; then return; fi
    if [ -n "$tests" ] && ! has initdb && ! ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1; then
        need postgresql "to test the calculator's PostgreSQL store"
    fi
    if [ -n "$tests" ] && ! has python3; then need python3 "to test the Python examples"; fi
    if [ -n "$tests" ] && ! has age; then need age "to test secret references"; fi
    if [ -n "$tests" ] && ! has ssh; then need openssh-client "to compare weir's SSH settings with OpenSSH's"; fi
    [ -z "$browser" ] || survey_browser
    if [ -n "$tests$clients" ] && ! has kcat; then need kcat "to read mirrored and restored topics independently"; fi
    if [ -n "$clients" ] && [ ! -d "$root/bin/python/confluent_kafka-$confluent_kafka.dist-info" ]; then
        python3 -m pip --version >/dev/null 2>&1 || need python3-pip "to download confluent-kafka"
        librdkafka_missing=yes
        add "bin/python: confluent-kafka $confluent_kafka, to test a librdkafka client"
    fi
    if [ -n "$s3" ] && ! python3 -c 'import ensurepip' 2>/dev/null; then need python3-venv "to install an S3 mock server"; fi
    [ -z "$vm" ] || survey_vm
    if [ -n "$tests" ] && ! has promtool && [ ! -x "$root/bin/promtool" ]; then
        promtool_missing=yes
        add "bin/promtool: to test the alert rules; extracted from the prometheus package"
    fi
    if [ -n "$pulumi" ] && ! has pulumi && [ "$(cat "$root/bin/pulumi.version" 2>/dev/null)" != "$(pulumi_version)" ]; then
        pulumi_missing=yes
        add "bin/pulumi: the Pulumi CLI $(pulumi_version), built from its Go module (about 3 minutes)"
    fi
}

# Spark requires Java 17 or newer, but the default JDK on Ubuntu 22.04 is older.
jdk() { grep -qs '^VERSION_CODENAME=jammy' /etc/os-release && echo openjdk-17-jdk-headless || echo default-jdk-headless; }

new_javac() { has javac && [ "$(javac -version 2>&1 | sed -n 's/^javac \([0-9]*\).*/\1/p')" -ge 17 ] 2>/dev/null; }

# gcc only recommends the C library's headers, so they can be missing.
c_compiler_works() { echo '#include <stdlib.h>' | "${CC:-gcc}" -E - >/dev/null 2>&1; }

survey_shellcheck() {
    [ ! -x "$root/bin/shellcheck" ] || return 0
    if ! has apt-get; then
        has shellcheck || fail "ShellCheck is not installed" "install ShellCheck $shellcheck and put it in PATH"
    elif ! shellcheck --version 2>/dev/null | grep -qxF "version: $shellcheck"; then
        shellcheck_missing=yes
        add "bin/shellcheck: ShellCheck $shellcheck, to check the shell scripts; extracted from its package"
    fi
}

survey_browser() {
    if ! has chromium && grep -qs '^ID=ubuntu' /etc/os-release && ! apt-cache show chromium >/dev/null 2>&1; then
        fail "the tests of the calculator's web page require Chromium, which Ubuntu provides only as a snap" \
            "run \`sudo snap install chromium\` and try again"
    fi
    has chromium || need "chromium fonts-droid-fallback" "to test the calculator's web page"
    if ! grep -qs "\"version\": \"$(axe_version)\"" "$axe_module/node_modules/axe-core/package.json"; then
        has npm || need npm "to download axe-core"
        axe_missing=yes
        add "axe-core $(axe_version): to test the accessibility of the calculator's web page"
    fi
}

survey_vm() {
    has qemu-system-x86_64 && has qemu-img || need "qemu-system-x86 qemu-utils" "to run a virtual machine"
    has mmdebstrap && [ -e /usr/share/keyrings/debian-archive-keyring.gpg ] || need "$mmdebstrap" "to build the virtual machine's image"
    has_server mkfs.xfs && has_server mkfs.ext4 || need "xfsprogs e2fsprogs" "to format the virtual machine's disks"
    has_server ip && has ssh-keygen || need "iproute2 openssh-client" "to connect to the virtual machine"
}

need() {
    packages="$packages $1"
    add "$1: $2"
}

add() {
    plan="$plan
  $1"
}

# check_rights fails if the plan requires privileges or tools that are unavailable. It sets as_root.
check_rights() {
    as_root=
    [ -n "$packages$engine_missing" ] || return 0
    if [ -z "$own" ] && [ -S /var/run/docker.sock ] && [ ! -w /var/run/docker.sock ]; then
        fail "this user has no access to the Docker engine" \
            "run \`sudo usermod -aG docker $(id -un)\`, then start a new login session and try again"
    fi
    if [ -n "$packages" ] && ! has apt-get; then
        fail "cannot install the following prerequisites because apt-get is not available:$plan" \
            "install them manually and try again"
    fi
    [ "$(id -u)" != 0 ] || return 0
    if ! has sudo; then
        fail "installing the following prerequisites requires root or sudo:$plan" \
            "run this command as root, then start a new login session and try again:
  $(for_root)"
    fi
    sudo -n true 2>/dev/null || [ -t 0 ] || fail "cannot install the following prerequisites because sudo requires a password and there is no terminal:$plan" \
        "run \`$0${arguments:+ $arguments}\` once in a terminal, then try again"
    as_root=sudo
}

# for_root prints only the commands that require root. Running the whole script as root would leave
# root-owned files in the checkout.
for_root() {
    [ -z "$packages" ] || printf 'apt-get update && apt-get install -y%s' "$packages${engine_missing:+ $mmdebstrap}"
    [ -z "$packages" ] || [ -z "$engine_missing" ] || printf ' && '
    [ -z "$engine_missing" ] || printf 'usermod -aG docker %s && systemctl enable --now docker' "$(id -un)"
}

# logged runs a command with its output appended to the log. If the command fails, it prints the end of the log and exits.
logged() {
    "$@" >>"$log" 2>&1 </dev/null && return
    tail -n 20 "$log" >&2
    fail "\`$*\` failed" "see $log for the full output"
}

install_packages() {
    echo "installing$packages"
    # Ignore unreachable repositories. If a required package is unavailable, the installation fails below.
    $as_root apt-get -o DPkg::Lock::Timeout=300 update >>"$log" 2>&1 </dev/null || true
    # shellcheck disable=SC2086 # word splitting is intended
    logged $as_root env DEBIAN_FRONTEND=noninteractive \
        apt-get -o DPkg::Lock::Timeout=300 install -y --no-install-recommends --no-remove $packages
}

run_engine() {
    ! engine_answers || return 0 # the package's install scripts may have started it
    echo "starting the Docker engine"
    if [ -d /run/systemd/system ]; then
        logged $as_root systemctl enable --now docker
        where="journalctl -u docker"
    else
        # Start dockerd in a new session so that it outlives this terminal. Close
        # file descriptor 9 so that it does not inherit this script's lock.
        # shellcheck disable=SC2016 # expanded by the inner shell
        $as_root sh -c 'rm -f "$2"; setsid nohup dockerd --group "$3" --pidfile "$2" >>"$1" 2>&1 </dev/null 9>&- &' \
            sh "$dockerd_log" "$dockerd_pid" "$(id -gn)"
        where=$dockerd_log
    fi
    tries=0
    until engine_answers; do
        [ ! -S /var/run/docker.sock ] || [ -w /var/run/docker.sock ] || engine_is_down
        tries=$((tries + 1))
        [ "$tries" -lt 60 ] || engine_is_down
        sleep 1
    done
}

engine_is_down() {
    if [ -S /var/run/docker.sock ] && [ ! -w /var/run/docker.sock ]; then
        logged $as_root usermod -aG docker "$(id -un)"
        fail "the Docker engine is running and $(id -un) was added to the docker group, but this session does not have that group yet" \
            "start a new login session or run \`newgrp docker\`, then try again"
    fi
    fail "the Docker engine did not respond within 60 s" "see $where"
}

# install_pulumi runs concurrently with the package installation, so its caller selects a separate log.
install_pulumi() {
    version=$(pulumi_version)
    echo "building the Pulumi CLI $version"
    # Set the version at link time; otherwise the binary cannot report it. The tag omits 135 packages that only
    # Google Cloud Storage's gRPC API needs, which Pulumi does not use.
    (cd "$pulumi_module" && GOWORK=off logged go build -tags disable_grpc_modules -o "$root/bin/pulumi.new" \
        -ldflags "-s -w -X github.com/pulumi/pulumi/sdk/v3/go/common/version.Version=$version" \
        github.com/pulumi/pulumi/pkg/v3/cmd/pulumi)
    mv "$root/bin/pulumi.new" "$root/bin/pulumi"
    echo "$version" >"$root/bin/pulumi.version"
}

# begin_compiling compiles the first part of weir in the background, because compiling is CPU-bound and installing
# packages is network-bound. The Makefile compiles the rest while it builds the machine image.
begin_compiling() {
    mkdir -p "$root/bin"
    (
        log=$root/.weir/setup-go.log
        echo "compiling weir in the background"
        cd "$root" && logged make build-prefetch
        [ -z "$pulumi_missing" ] || install_pulumi
    ) 9>&- &
    compiling=$!
}

end_compiling() {
    wait "$compiling" || exit 1
    compiling=
}

# begin_progress reports progress until this script exits. Any build that is still running then is killed too.
begin_progress() {
    $as_root true # let sudo prompt for a password before progress lines can obscure the prompt
    "$root/testenv/progress.sh" "installing and compiling" 9>&- &
    progress=$!
    trap 'kill "$progress" ${compiling-} 2>/dev/null || true' EXIT
    trap 'exit 1' HUP INT TERM
}

# extract PROGRAM PACKAGE[=VERSION] copies a program from a package into bin, without installing the package.
extract() {
    fetched=$root/.weir/$1
    rm -rf "$fetched"
    mkdir -p "$fetched" "$root/bin"
    cd "$fetched"
    # A fresh host has no package lists yet.
    apt-get download "$2" >>"$log" 2>&1 </dev/null || { logged $as_root apt-get update && logged apt-get download "$2"; }
    logged dpkg-deb --extract ./"${2%%=*}"_*.deb .
    cd "$root"
    mv "$fetched/usr/bin/$1" "$root/bin/$1"
    rm -rf "$fetched"
}

# fetch_shellcheck falls back to the distribution's version if that is not the pinned one. It may report other findings.
fetch_shellcheck() {
    pinned=$(apt-cache madison shellcheck | awk -v want="$shellcheck-" 'index($3, want) == 1 { print $3; exit }')
    extract shellcheck "shellcheck${pinned:+=$pinned}"
    "$root/bin/shellcheck" --version | grep -qxF "version: $shellcheck" ||
        echo "this distribution does not have ShellCheck $shellcheck, so its findings can differ from those in CI"
}

# fetch_librdkafka downloads confluent-kafka for the Python of the machine image. Debian's librdkafka is too old to use SCRAM
# with Kafka 4.
fetch_librdkafka() {
    rm -rf "$root/bin/python"
    logged python3 -m pip install --target "$root/bin/python" --python-version 3.11 --only-binary :all: --no-deps --no-compile \
        "confluent-kafka==$confluent_kafka"
}

install_all() {
    begin_progress
    if [ -n "$pulumi_missing$packages" ] && [ -z "$own" ]; then begin_compiling; fi
    if [ -n "$packages" ]; then install_packages; fi
    if [ -n "$engine_missing" ]; then
        if ! has docker; then # Debian 13 ships the Docker CLI in a separate package
            packages=" docker-cli"
            install_packages
        fi
        run_engine
        survey
        if [ -n "$packages" ]; then install_packages; fi
    fi
    if [ -n "$axe_missing" ]; then logged npm ci --prefix "$axe_module" --ignore-scripts --no-audit --no-fund; fi
    if [ -n "$promtool_missing" ]; then extract promtool prometheus; fi # installing it would start a server
    if [ -n "$shellcheck_missing" ]; then fetch_shellcheck; fi
    if [ -n "$librdkafka_missing" ]; then fetch_librdkafka; fi
    if [ -n "${compiling-}" ]; then end_compiling; fi
}

check= tests= pulumi= browser= clients= s3= vm= own= spark= race= lint= arguments=$*
for flag; do
    case $flag in
    --check) check=yes ;;
    --tests) tests=yes ;;
    --pulumi) pulumi=yes ;;
    --browser) browser=yes ;;
    --clients) clients=yes ;;
    --s3) s3=yes ;;
    --vm) vm=yes ;;
    --all) tests=yes pulumi=yes browser=yes clients=yes s3=yes vm=yes ;;
    --own) own=yes ;;
    --spark) own=yes spark=yes ;;
    --race) own=yes race=yes ;;
    --lint) own=yes lint=yes ;;
    *) fail "usage: setup.sh [--check] [--tests] [--pulumi] [--browser] [--clients] [--s3] [--vm] [--all|--own|--spark|--race|--lint]" ;;
    esac
done
check_computer
survey
if [ -n "$plan" ]; then
    check_rights
    if [ -n "$check" ]; then
        echo "weir would install these missing prerequisites:$plan"
        exit 0
    fi
    mkdir -p "$root/.weir"
    exec 9>"$root/.weir/setup.lock"
    if has flock && ! flock -n 9; then # macOS has no flock
        echo "waiting for another setup run to finish"
        flock -w 1800 9 || fail "timed out after 30 minutes waiting for another setup run" "stop that run and try again"
    fi
    survey
fi
if [ -n "$plan" ]; then
    echo "installing weir's missing prerequisites:$plan"
    install_all
fi
echo "all prerequisites for weir are installed"
