package e2e

import (
	"context"
	"errors"
	"strings"
	"testing"

	provision "weir/provision/machine"
	"weir/provision/release"
)

// If a disk fills up during a run, the error names the file being written and no later step is started. Once
// space is freed, the next run completes the change.
func testApply_FullDiskFailsWithoutPartialChanges(t *testing.T) {
	p := connect(t)
	for _, c := range []struct {
		name, dir string // dir is the mount point of the small disk
		change    func(*provision.State)
		phase     provision.Phase // the phase in which the disk fills up
		step      string
	}{
		{"while a release is staged", provision.ReleaseDir, func(s *provision.State) {
			large := largeRelease(t, 10)
			s.Releases = []provision.Release{{Name: "large", Version: "1", Digest: large.Digest, Root: "/opt/weir/filled"}}
			s.Services[0].Watches = append(s.Services[0].Watches, s.Releases[0].Link())
			p.packs = func(context.Context, provision.Release) (provision.Pack, error) {
				return provision.Pack{Size: large.Size, Gzip: large.Encoding == release.Gzip, Open: large.Open}, nil
			}
		}, provision.Stage, "create release large 1"},
		{"while a config is written", "/etc/weir/filled", func(s *provision.State) {
			s.Files[0].Content = strings.Repeat("2\n", 1<<20)
		}, provision.Switch, "change file /etc/weir/filled/watched"},
	} {
		t.Run(c.name, func(t *testing.T) {
			want := sleeper("filled")
			undo(t, p.at, "umount "+c.dir+" 2>/dev/null || true")
			on(t, p.at, "mkdir -p "+c.dir+"; mount -t tmpfs -o size=1m,mode=0755 small "+c.dir)
			p.install(t, want)
			pid := p.pid(t, "weir-filled.service")
			next := want
			next.Services = append([]provision.Service(nil), want.Services...)
			next.Files = append([]provision.File(nil), want.Files...)
			c.change(&next)
			plan := p.diff(t, next)
			before := endState(t, p.at)

			err := p.apply(t.Context(), plan)
			var failed *provision.StepError
			if !errors.As(err, &failed) || failed.Full == nil || failed.Full.Mount != c.dir || failed.Step.Phase != c.phase {
				t.Fatalf("got %v (%+v), want a StepError for the full disk at %s", err, failed, c.dir)
			}
			wantAll(t, err.Error(), "machine bare-4", c.step, "disk full: "+c.dir+" has ", "KiB free", "free up space and retry")
			t.Log(err)
			if free := strings.TrimSpace(on(t, p.at, "stat -f -c %a "+c.dir)); free == "0" {
				t.Error("what did not fit was left, and keeps the disk full")
			}
			// The manifest and the restart marker are written before the failing step, so they may differ.
			left := difference(before, endState(t, p.at))
			for line := range strings.Lines(left) {
				if !strings.Contains(line, "/var/lib/weir/manifest/filled.json") && !strings.Contains(line, "/run/weir/restart/weir-filled.service") {
					t.Errorf("the run that stopped left or took away\n%s", line)
				}
			}
			if now := p.pid(t, "weir-filled.service"); now != pid {
				t.Errorf("the service is process %s, was %s", now, pid)
			}

			on(t, p.at, "mount -o remount,size=64m "+c.dir)
			p.converge(t, next)
			if now := p.pid(t, "weir-filled.service"); now == pid {
				t.Error("the service was not restarted once there was room")
			}
			p.converge(t, want) // restore the original state so that cleanup matches it
		})
	}
}
