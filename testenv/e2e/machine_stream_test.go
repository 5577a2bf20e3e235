package e2e

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	provision "weir/provision/machine"
	"weir/provision/release"
	"weir/provision/remote"
)

// corruptingRunner corrupts the stdin of apply scripts on its way to the machine.
type corruptingRunner struct {
	remote.Runner
	corrupt func(io.Reader) io.Reader
}

func (f corruptingRunner) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	if s.Step == "apply" {
		s.Stdin = f.corrupt(s.Stdin)
	}
	return f.Runner.Run(ctx, s)
}

// corruptions lists the ways in which a network or a full disk can corrupt a stream.
var corruptions = map[string]func(io.Reader) io.Reader{
	"with a flipped bit": func(r io.Reader) io.Reader {
		content, _ := io.ReadAll(r)
		content[len(content)/2] ^= 1
		return strings.NewReader(string(content))
	},
	"without its last byte": func(r io.Reader) io.Reader {
		content, _ := io.ReadAll(r)
		return strings.NewReader(string(content[:len(content)-1]))
	},
}

func testApply_RejectsCorruptedFile(t *testing.T) {
	p := connect(t)
	want := sleeper("damaged")
	p.install(t, want)
	want.Files[1].Content = strings.Repeat("new\n", 1000)
	for name, corrupt := range corruptions {
		t.Run(name, func(t *testing.T) {
			err := provision.Apply(t.Context(), corruptingRunner{p, corrupt}, p.diff(t, want), provision.Switch, nil, nil)
			var step *provision.StepError
			if !errors.As(err, &step) || step.Step.Target != want.Files[1].Path || !strings.Contains(err.Error(), "checksum mismatch") {
				t.Errorf("got %v, want a StepError at %s that reports a checksum mismatch", err, want.Files[1].Path)
			}
			if got := p.read(t, want.Files[1].Path); got != "1\n" {
				t.Errorf("the file holds %.20q, want what it held before", got)
			}
			if left := on(t, p.at, "ls -A /etc/weir/damaged"); left != "ignored\nwatched\n" {
				t.Errorf("in the directory there is\n%s", left)
			}
		})
	}
}

func testRelease_UnpackVerifyAndRepair(t *testing.T) {
	p := connect(t)
	want := provision.State{Cluster: plainCluster, Component: "software"}
	want.Releases = []provision.Release{p.pack(t, "#!/bin/sh\necho first\n")}
	p.install(t, want)
	const run = "/opt/weir/software/current/bin/hello"
	if out := on(t, p.at, run); out != "first\n" {
		t.Fatalf("the program says %q", out)
	}

	on(t, p.at, "echo 'echo altered' >>"+run)
	if observed := p.observe(t, want).Releases[want.Releases[0].Dir()]; !observed.Altered {
		t.Errorf("a changed file in the release was not seen: %+v", observed)
	}
	p.converge(t, want)
	if out := on(t, p.at, run); out != "first\n" {
		t.Errorf("after healing the program says %q", out)
	}
	const list = "; ls -A " + provision.ReleaseDir + " | grep hello"
	tree := strings.TrimPrefix(want.Releases[0].Dir(), provision.ReleaseDir+"/")
	wantListing := tree + "\n" + tree + ".tree\n"
	if out := on(t, p.at, ":"+list); out != wantListing {
		t.Errorf("healing left beside the release:\n%s", out)
	}

	next := want
	next.Releases = []provision.Release{p.pack(t, "#!/bin/sh\necho second\n")}
	for name, corrupt := range corruptions {
		if err := provision.Apply(t.Context(), corruptingRunner{p, corrupt}, p.diff(t, next), provision.Stage, p.packs, nil); err == nil {
			t.Errorf("a release %s was taken", name)
		}
		if out := on(t, p.at, run+list); out != "first\n"+wantListing {
			t.Errorf("a release %s: the program and the releases are\n%s", name, out)
		}
	}
	p.converge(t, next)
	if out := on(t, p.at, run); out != "second\n" {
		t.Errorf("after the switch the program says %q", out)
	}
	if plan := p.converge(t, want); hasStep(plan, provision.Create, "release", "hello "+want.Releases[0].Version) {
		t.Errorf("going back unpacks again what is there:\n%s", steps(plan))
	}
}

// pack creates a release that contains a single program and registers it with p.packs.
func (p *machineConn) pack(t *testing.T, program string) provision.Release {
	t.Helper()
	lock, err := release.FromFiles("hello", "", release.File{Place: "bin/hello", Path: newFile(t, "hello", program), Executable: true})
	if err != nil {
		t.Fatal(err)
	}
	store := &release.Store{Dir: t.TempDir()}
	packed, err := store.Pack(t.Context(), lock)
	if err != nil {
		t.Fatal(err)
	}
	others := p.packs
	p.packs = func(ctx context.Context, want provision.Release) (provision.Pack, error) {
		if want.Digest != packed.Digest {
			return others(ctx, want)
		}
		return provision.Pack{Size: packed.Size, Gzip: packed.Encoding == release.Gzip, Open: packed.Open}, nil
	}
	return provision.Release{Name: "hello", Version: lock.Version, Digest: packed.Digest, Root: "/opt/weir/software"}
}
