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

	"weir/provision/machine/journal"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// bootQueryTimeout limits connecting to and querying one machine. It allows for needs-restarting, which
// inspects every process.
const bootQueryTimeout = 15 * time.Second

var bootID = regexp.MustCompile(`^[0-9a-f-]{36}-[0-9]+$`)

// Boot describes a machine's most recent boot.
type Boot struct {
	// ID changes on every boot.
	ID string
	// Required is "yes" if updates installed since the boot need a reboot to take effect, "no" if not, and
	// "unknown" if the machine provides no way to tell.
	Required string
}

// bootText sets $boot to the boot ID. A container shares the kernel's boot ID, which changes only when the host
// reboots, so the ID also includes the start time of PID 1 (field 22 of stat in proc(5)).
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

// ReadBoot returns a machine's most recent boot.
func ReadBoot(ctx context.Context, r remote.Runner) (Boot, error) {
	ctx, cancel := timeout.Limit(ctx, bootQueryTimeout)
	defer cancel()
	out, err := r.Run(ctx, remote.Script{Step: "reading the boot id", Root: true, Text: bootText + requiredText})
	if err != nil {
		return Boot{}, err
	}
	id, required, found := strings.Cut(strings.TrimSpace(string(out.Stdout)), " ")
	if !found || !bootID.MatchString(id) {
		return Boot{}, fmt.Errorf("machine %s: cannot read the boot id: unexpected output %q", r.Machine(), remote.Plain(string(out.Stdout)))
	}
	return Boot{ID: id, Required: required}, nil
}

// ThisBoot returns the [Boot] ID of the local host, which is used to detect whether it is one of the machines.
// It returns "" on systems other than Linux.
func ThisBoot() string {
	kernel, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	stat, err2 := os.ReadFile("/proc/1/stat")
	after := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if err != nil || err2 != nil || len(after) < 20 {
		return ""
	}
	return strings.TrimSpace(string(kernel)) + "-" + after[19]
}

// Reboot requests a reboot and returns without waiting for it. If the machine's boot ID is no longer since, it
// has already rebooted, so Reboot does nothing and returns false.
func Reboot(ctx context.Context, r remote.Runner, since string) (requested bool, err error) {
	journal.Record(ctx, r, "reboot")
	out, err := r.Run(ctx, remote.Script{Step: "reboot", Root: true, Text: bootText +
		"if [ \"$boot\" = " + remote.Quote(since) + " ]; then systemctl reboot; else echo " + rebooted + "; fi\n"})
	// If the script was killed or lost its connection, assume that the reboot caused it.
	if cut, is := errors.AsType[*remote.CommandError](err); is && (cut.ExitCode < 0 || cut.ExitCode > 128) {
		err = nil
	}
	return strings.TrimSpace(string(out.Stdout)) != rebooted, err
}

// rebooted is the script's output if the machine has already rebooted.
const rebooted = "rebooted"
