package main

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/testenv"
)

// runOnAll runs a script as root on all machines concurrently, without SSH, and returns each machine's output.
func runOnAll(ctx context.Context, all []testenv.Machine, script string) ([]string, error) {
	outputs := make([]string, len(all))
	group, ctx := errgroup.WithContext(ctx)
	for i, m := range all {
		group.Go(func() (err error) {
			outputs[i], err = m.Exec(ctx, "sh", "-ec", script)
			return err
		})
	}
	return outputs, group.Wait()
}

// pythonScript installs Python, which Ansible needs on each machine. weir has no such requirement.
const pythonScript = `command -v python3 >/dev/null && exit
export DEBIAN_FRONTEND=noninteractive
apt-get update -qq
apt-get install -y -qq --no-install-recommends python3 python3-apt`

// pythonTimeout limits downloading and installing Python.
const pythonTimeout = 5 * time.Minute

// wipeScript removes everything that was installed on a machine. It kills running services, because their data
// is not needed. It first waits for the lock of a class archive that is being built, which the next start needs.
const wipeScript = `[ ! -d ` + testenv.SharedDir + ` ] || flock --timeout 900 ` + testenv.SharedDir + ` true
for unit in $(cd /etc/systemd/system && ls -d weir-*.service 2>/dev/null); do
  systemctl disable --quiet "$unit" 2>/dev/null || true
  systemctl kill --signal KILL "$unit" 2>/dev/null || true
  systemctl stop "$unit" 2>/dev/null || true
done
rm -rf ` + installedPaths + ` /run/weir /root/.ansible
systemctl daemon-reload
systemctl reset-failed
for user in weir-kafka weir-zookeeper weir-job; do
  if getent passwd "$user" >/dev/null; then userdel "$user"; fi
done
sync`

// installedPaths lists the paths that an installation writes to.
const installedPaths = `/etc/weir /etc/weir-mounts* /opt/weir /var/lib/weir /var/log/weir /etc/systemd/system/weir-* /etc/systemd/system/*.wants/weir-* /etc/needrestart/conf.d/weir.conf /etc/sysctl.d/*-weir-* /etc/security/limits.d/60-weir*`

// leftoversScript lists anything left over from an installation. After a wipe it must print nothing.
const leftoversScript = `ls -d ` + installedPaths + ` 2>/dev/null || true
getent passwd | grep weir || true
pgrep -a java || true`

// wipe returns the machines to their bare state and verifies the result.
func wipe(ctx context.Context, all []testenv.Machine) error {
	if _, err := runOnAll(ctx, all, wipeScript); err != nil {
		return err
	}
	left, err := runOnAll(ctx, all, leftoversScript)
	if err != nil {
		return err
	}
	for i, m := range all {
		if left[i] != "" {
			return fmt.Errorf("machine %s is not clean after the wipe:\n%s", m.Name, left[i])
		}
	}
	return nil
}
