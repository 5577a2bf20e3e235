#!/bin/sh
# Prepares this host for the targets of the Makefile. It installs a Docker engine, and also mmdebstrap if no container
# registry is reachable.
#
#   setup.sh            lists and installs the missing prerequisites
#   setup.sh --tests    also installs the tools of the unit tests and the suites: those of --unit, kcat, Maven and a JDK
#   setup.sh --pulumi   also installs the Pulumi CLI
#   setup.sh --browser  also installs Chromium and axe-core, for the tests of web pages
#   setup.sh --clients  also installs confluent-kafka and kcat, for the soak tests with librdkafka clients
#   setup.sh --compose  also installs Docker Compose, for the example of an application in a container
#   setup.sh --s3       also installs Python's venv module, for the soak test with an S3 mock server
#   setup.sh --vm       also installs QEMU and the tools that build its disks, for the soak test with a virtual machine
#   setup.sh --all      combines --tests, --pulumi, --browser, --clients, --s3 and --vm
#   setup.sh --debian   also installs mmdebstrap, for the tests that start from a minimal Debian
#   setup.sh --unit     installs only the tools of the unit tests, such as PostgreSQL, promtool, age and ssh
#   setup.sh --spark    installs only a JDK, to build the Spark job
#   setup.sh --sdks     installs only npm and pip, to build and test the TypeScript and Python SDKs
#   setup.sh --race     installs only a C compiler, for the race detector
#   setup.sh --lint     installs only ShellCheck, for `make check`
#   setup.sh --own      installs only Maven, which creates lock files for your own stacks; also runs on macOS
#   setup.sh --check    lists the missing prerequisites without installing them, but may pull the base image; accepts the other flags
#
# If it cannot install something, it prints a single error and makes no changes.
# It is safe to interrupt the script and run it again.
set -eu

go_needed=27 # Go 1.27, as in go.mod
root=$(cd "$(dirname "$0")/.." && pwd)
log=$root/.weir/setup.log
pulumi_installer=ops/internal/drive/cli/installer
axe_module=$root/.ci/tools/axe
confluent_kafka=2.16.2
shellcheck=0.9.0 # as in Debian 12 and Ubuntu 24.04, which the workflows use
dockerd_log=/var/log/weir-dockerd.log
dockerd_pid=/run/weir-dockerd.pid
socket=/var/run/docker.sock
engine_timeout=60 # seconds, for a request or a start on a busy host
pull_timeout=300  # seconds, for about 30 MB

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
    Darwin) fail "the local stack and the tests require Linux, because weir's containers are untested on macOS" \
        "use a Debian or Ubuntu virtual machine; to manage only your own machines, run \`make install\`" ;;
    *) fail "the local stack and the tests require Linux (Debian or Ubuntu), but this host runs $(uname -s)" ;;
    esac
    has git || fail "Git is not installed" "on Debian or Ubuntu, run \`apt-get install git\`"
    [ -z "$own" ] || return 0
    case $(docker --version 2>/dev/null) in
    *odman*) fail "the docker command on this host is Podman, with which weir's containers are untested" \
        "replace the package podman-docker with docker.io; Podman itself can stay installed" ;;
    esac
}

engine_answers() { has docker && timeout "$engine_timeout" docker info >/dev/null 2>&1; }

# engine_error prints why the Docker CLI cannot use the engine.
engine_error() { timeout "$engine_timeout" docker version 2>&1 >/dev/null | tail -n 3; }

# Starting this host's engine cannot help if the Docker CLI selects another one.
check_engine_is_local() {
    has docker || return 0
    endpoint=${DOCKER_HOST:-$(docker context inspect --format '{{.Endpoints.docker.Host}}' 2>/dev/null)} || true
    case $endpoint in
    '' | "unix://$socket" | unix:///run/docker.sock) ;;
    *) fail "cannot use the Docker engine at $endpoint: $(engine_error)" \
        "start that engine, or select this host's with \`unset DOCKER_HOST; docker context use default\`" ;;
    esac
}

socket_is_denied() { [ -S "$socket" ] && [ ! -w "$socket" ]; }

# image prints the name of the machine image. The digest must match the one in testenv/image.go.
image() {
    printf 'weir-machine:%.12s' "$(cd "$root/testenv/image" && cat Dockerfile configure.sh packages | sha256sum)"
}

# pull_base succeeds if the engine has the base image or can pull it. Only a pull is conclusive: the CLI can have other
# proxies and CAs than the engine, and version 20.10 cannot inspect an OCI index.
pull_base() {
    base=${TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX:+${TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX%/}/}debian:bookworm-slim
    ! docker image inspect "$base" >/dev/null 2>&1 || return 0
    [ -z "${pull_tried-}" ] || return 1
    pull_tried=yes
    echo "pulling $base"
    timeout --foreground "$pull_timeout" docker pull --quiet "$base" >/dev/null </dev/null
}

pulumi_version() { sed -n 's|^.*github.com/pulumi/pulumi/pkg/v3 \(v[0-9.]*\).*$|\1|p' "$root/$pulumi_installer/pulumi.mod"; }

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
        check_engine_is_local
        engine_missing=yes
        has docker && has_server dockerd && has_server iptables || need "docker.io iptables" "the distribution's Docker engine"
        add "start the Docker engine; with systemd, also at every boot"
        [ "$(id -u)" = 0 ] || add "$(grant_text)"
        # install_all checks whether mmdebstrap is needed after it has started the engine.
        has mmdebstrap || add "$mmdebstrap: to build the machine image from Debian packages, if no container registry is reachable"
    elif has mmdebstrap; then
        :
    elif [ -n "$debian" ]; then
        need "$mmdebstrap" "to create a minimal Debian container"
    elif ! docker image inspect "$(image)" >/dev/null 2>&1 && ! pull_base; then
        need "$mmdebstrap" "to build the machine image from Debian packages, because $base cannot be pulled"
    fi
    if [ -n "$tests$maven" ] && ! has mvn; then need maven "to resolve plugins and other Kafka releases"; fi
    if [ -n "$tests$spark" ] && ! new_javac; then need "$(jdk)" "to compile the Spark job"; fi
    [ -z "$tests$unit" ] || survey_unit
    [ -z "$browser" ] || survey_browser
    if [ -n "$tests$clients" ] && ! has kcat; then need kcat "to read mirrored and restored topics independently"; fi
    if [ -n "$clients" ] && [ ! -d "$root/bin/python/confluent_kafka-$confluent_kafka.dist-info" ]; then
        python3 -m pip --version >/dev/null 2>&1 || need python3-pip "to download confluent-kafka"
        librdkafka_missing=yes
        add "bin/python: confluent-kafka $confluent_kafka, to test a librdkafka client"
    fi
    if [ -n "$compose" ] && ! has docker-compose && ! docker compose version >/dev/null 2>&1; then need docker-compose "to test the Compose example"; fi
    if [ -n "$s3" ] && ! python3 -c 'import ensurepip' 2>/dev/null; then need python3-venv "to install an S3 mock server"; fi
    if [ -n "$sdks" ]; then
        has npm || need npm "to compile the TypeScript SDK"
        python3 -m pip --version >/dev/null 2>&1 || need python3-pip "to test the Python SDK"
    fi
    [ -z "$vm" ] || survey_vm
    if [ -n "$pulumi" ] && ! has pulumi && [ "$(cat "$root/bin/pulumi.version" 2>/dev/null)" != "$(pulumi_version)" ]; then
        pulumi_missing=yes
        add "bin/pulumi: the Pulumi CLI $(pulumi_version), downloaded if possible, and otherwise built from source (about 5 minutes)"
    fi
}

# Spark requires Java 17 or newer, but the default JDK on Ubuntu 22.04 is older.
jdk() { grep -qs '^VERSION_CODENAME=jammy' /etc/os-release && echo openjdk-17-jdk-headless || echo default-jdk-headless; }

new_javac() { has javac && [ "$(javac -version 2>&1 | sed -n 's/^javac \([0-9]*\).*/\1/p')" -ge 17 ] 2>/dev/null; }

# gcc only recommends the C library's headers, so they can be missing.
c_compiler_works() { echo '#include <stdlib.h>' | "${CC:-gcc}" -E - >/dev/null 2>&1; }

survey_unit() {
    has initdb || ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || need postgresql "to test the calculator's PostgreSQL store"
    has python3 || need python3 "to test the Python examples"
    has age || need age "to test secret references"
    has ssh || need openssh-client "to compare weir's SSH settings with OpenSSH's"
    has openssl || need openssl "to test certificates"
    has pgrep && has ss || need "procps iproute2" "to test the scripts that inspect a machine"
    if ! has promtool && [ ! -x "$root/bin/promtool" ]; then
        promtool_missing=yes
        add "bin/promtool: to test the alert rules; extracted from its package"
    fi
}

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
    if [ -n "$engine_missing" ] && socket_is_denied; then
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
    grant_socket
    ! engine_answers || return 0 # the package's install scripts may have started it
    echo "starting the Docker engine"
    dockerd=
    if [ -d /run/systemd/system ]; then
        $as_root systemctl enable --now docker >>"$log" 2>&1 </dev/null || engine_failed "failed to start"
    else
        # Start dockerd in a new session so that it outlives this terminal. Close
        # file descriptor 9 so that it does not inherit this script's lock.
        # shellcheck disable=SC2016 # expanded by the inner shell
        dockerd=$($as_root sh -c 'rm -f "$2"; setsid nohup dockerd --pidfile "$2" >>"$1" 2>&1 </dev/null 9>&- & echo $!' \
            sh "$dockerd_log" "$dockerd_pid")
    fi
    deadline=$(($(date +%s) + engine_timeout))
    until grant_socket && engine_answers; do
        # In a container without an init process, dockerd remains as a zombie.
        [ -z "$dockerd" ] || $as_root grep -qs '^State:.[^Z]' "/proc/$dockerd/status" || engine_failed "failed to start"
        [ "$(date +%s)" -lt "$deadline" ] || engine_failed "did not respond within $engine_timeout s: $(engine_error)"
        sleep 1
    done
}

grant_text() { echo "add $(id -un) to the group docker and make that user the owner of $socket, which is equivalent to root access"; }

# grant_socket gives this user access to an engine that this script has installed or started. The group applies only
# from the next login, so the user also becomes the socket's owner, until the socket is recreated.
grant_socket() {
    socket_is_denied || return 0
    echo "about to $(grant_text)"
    logged $as_root groupadd --force --system docker
    logged $as_root usermod -aG docker "$(id -un)"
    logged $as_root chown "$(id -un)" "$socket"
}

# engine_failed WHAT fails with the end of the engine's log. The match excludes systemd's messages about the unit.
engine_failed() {
    if [ -n "$dockerd" ]; then show="tail -n 5 $dockerd_log"; else show="journalctl --no-pager -o cat -n 5 _SYSTEMD_UNIT=docker.service"; fi
    fail "the Docker engine $1; \`$show\` prints:
$($as_root $show 2>&1 | sed 's/^/  /')" "fix that error and try again; \`make unit\` runs the tests that need no containers"
}

install_pulumi() {
    (cd "$root" && go run "./$pulumi_installer/install-pulumi" </dev/null)
    pulumi_version >"$root/bin/pulumi.version"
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

# user_apt COMMAND ARGUMENT... runs apt-get or apt-cache with package lists of its own. The host's lists may be missing or
# outdated, and only root can update them.
user_apt() {
    "$@" -o "Dir::State::Lists=$fetched/lists" -o "Dir::Cache=$fetched/cache"
}

fetch_lists() {
    fetched=$root/.weir/apt
    rm -rf "$fetched"
    mkdir -p "$fetched/lists/partial" "$fetched/cache" "$root/bin"
    user_apt apt-get update >>"$log" 2>&1 </dev/null || true # an unrelated repository may be unreachable
}

# extract PROGRAM PACKAGE[=VERSION] copies a program from a package into bin, without installing the package. Call fetch_lists first.
extract() {
    cd "$fetched"
    logged user_apt apt-get download "$2"
    logged dpkg-deb --extract ./"${2%%=*}"_*.deb .
    cd "$root"
    mv "$fetched/usr/bin/$1" "$root/bin/$1"
    rm -rf "$fetched"
}

# Before Debian 13, promtool is part of the package prometheus, whose installation would start a server.
fetch_promtool() {
    fetch_lists
    if [ -n "$(user_apt apt-cache madison promtool 2>/dev/null)" ]; then extract promtool promtool; else extract promtool prometheus; fi
}

# fetch_shellcheck falls back to the distribution's version if that is not the pinned one. It may report other findings.
fetch_shellcheck() {
    fetch_lists
    pinned=$(user_apt apt-cache madison shellcheck | awk -v want="$shellcheck-" 'index($3, want) == 1 { print $3; exit }')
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
    if [ -n "$promtool_missing" ]; then fetch_promtool; fi
    if [ -n "$shellcheck_missing" ]; then fetch_shellcheck; fi
    if [ -n "$librdkafka_missing" ]; then fetch_librdkafka; fi
    if [ -n "${compiling-}" ]; then end_compiling; fi
}

check= tests= pulumi= browser= clients= compose= s3= vm= own= spark= sdks= race= lint= unit= maven= debian= arguments=$*
for flag; do
    case $flag in
    --check) check=yes ;;
    --tests) tests=yes ;;
    --pulumi) pulumi=yes ;;
    --browser) browser=yes ;;
    --clients) clients=yes ;;
    --compose) compose=yes ;;
    --s3) s3=yes ;;
    --vm) vm=yes ;;
    --all) tests=yes pulumi=yes browser=yes clients=yes s3=yes vm=yes ;;
    --debian) debian=yes ;;
    --own) own=yes maven=yes ;;
    --unit) own=yes unit=yes ;;
    --spark) own=yes spark=yes ;;
    --sdks) own=yes sdks=yes ;;
    --race) own=yes race=yes ;;
    --lint) own=yes lint=yes ;;
    *) fail "usage: setup.sh [--check] [--tests] [--pulumi] [--browser] [--clients] [--compose] [--s3] [--vm] [--debian] [--all|--own|--unit|--spark|--sdks|--race|--lint]" ;;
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
