package machine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"weir/provision/remote"
	"weir/provision/timeout"
)

// bootLookTimeout bounds reaching and asking one machine; needs-restarting looks at each process.
const bootQueryTimeout = 15 * time.Second

var bootID = regexp.MustCompile(`^[0-9a-f-]{36}-[0-9]+$`)

// Boot describes the last start of a machine.
type Boot struct {
	// ID is another one after each start of the machine.
	ID string
	// Required is "yes" where updates that were installed since are used only after a reboot, else
	// "no", or "unknown" where the machine has nothing that tells.
	Required string
}

// bootText sets boot. Containers have the kernel's boot id, which only their computer's reboot
// changes. So the time at which the first process started is part of it (proc(5): field 22).
const bootText = `set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
read -r kernel </proc/sys/kernel/random/boot_id
read -r stat </proc/1/stat
set -- ${stat##*) }
boot=$kernel-${20}
`

// requiredText reports whether installed updates need a reboot.
//
// On Debian, only unattended-upgrades creates /run/reboot-required for a kernel, so the running kernel
// is compared with the newest one in /boot. Flavors such as -cloud-amd64 are ignored, because the boot
// loader may prefer any of them. An update that keeps the release name replaces the image in place,
// which its ctime reveals; its mtime is the build time. On other distributions, the exit code of
// needs-restarting covers the kernel.
const requiredText = `version() { sed 's|.*/vmlinu[xz]-||; s|-[a-z].*||'; }
kernel_updated() {
  running=$(uname -r)
  newest=$(ls -d /boot/vmlinu[xz]-[0-9]* 2>/dev/null | version | sort -V | tail -n 1)
  [ -n "$newest" ] || return 1
  [ "$newest" = "$(echo "$running" | version)" ] || return 0
  installed=$(stat -c %Z /boot/vmlinu[xz]-"$running" 2>/dev/null | head -n 1)
  [ "${installed:-0}" -gt "$(sed -n 's/^btime //p' /proc/stat)" ]
}
required=unknown
if [ -e /run/reboot-required ]; then
  required=yes
elif command -v dpkg >/dev/null; then
  required=no
  if kernel_updated; then required=yes; fi
elif command -v needs-restarting >/dev/null; then
  code=0
  needs-restarting -r >/dev/null 2>&1 || code=$?
  case $code in 0) required=no ;; 1) required=yes ;; esac
fi
echo "$boot $required"
`

// LookAtBoot asks a machine for its last start.
func ReadBoot(ctx context.Context, r remote.Runner) (Boot, error) {
	ctx, cancel := timeout.Limit(ctx, bootQueryTimeout)
	defer cancel()
	out, err := r.Run(ctx, remote.Script{Step: "look at its last start", Root: true, Text: bootText + requiredText})
	if err != nil {
		return Boot{}, err
	}
	id, required, found := strings.Cut(strings.TrimSpace(string(out.Stdout)), " ")
	if !found || !bootID.MatchString(id) {
		return Boot{}, fmt.Errorf("machine %s: its last start is not known: got %q", r.Machine(), remote.Plain(string(out.Stdout)))
	}
	return Boot{ID: id, Required: required}, nil
}

// ThisBoot returns the [Boot] ID of this computer, by which it finds itself among machines; empty
// where it is not Linux.
func ThisBoot() string {
	kernel, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	stat, err2 := os.ReadFile("/proc/1/stat")
	after := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if err != nil || err2 != nil || len(after) < 20 {
		return ""
	}
	return strings.TrimSpace(string(kernel)) + "-" + after[19]
}

// Reboot asks a machine to reboot, and does not wait for that. A machine whose last start is not
// since has rebooted already: it is left alone, and asked is false.
func Reboot(ctx context.Context, r remote.Runner, since string) (requested bool, err error) {
	out, err := r.Run(ctx, remote.Script{Step: "reboot", Root: true, Text: bootText +
		"if [ \"$boot\" = " + remote.Quote(since) + " ]; then systemctl reboot; else echo " + rebooted + "; fi\n"})
	// A script that did not end by itself was ended by the reboot, with its connection or before.
	if cut, is := errors.AsType[*remote.CommandError](err); is && (cut.ExitCode < 0 || cut.ExitCode > 128) {
		err = nil
	}
	return strings.TrimSpace(string(out.Stdout)) != rebooted, err
}

// rebooted is the answer of a machine that has rebooted before.
const rebooted = "rebooted"
