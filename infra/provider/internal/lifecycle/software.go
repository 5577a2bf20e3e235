package lifecycle

import (
	"context"
	"fmt"
	"slices"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/release"
)

// Software is the release that a component runs. Check stores its digest as an input, so that a refresh or
// delete does not need to locate the files again.
type Software struct {
	Name, Version, Root string
	// Property is the name of the input that selects the software.
	Property string
	// Digest points to the computed input that holds the digest.
	Digest **string
	// Lock returns the release's lock, given the project directory. It may return a *release.UnlockedError.
	Lock func(project string) (release.Lock, error)
}

// Release returns the release as part of a desired state.
func (s *Software) Release() machine.Release {
	r := machine.Release{Name: s.Name, Version: s.Version, Digest: value(*s.Digest), Root: s.Root}
	if s.Name == kafka.ReleaseName {
		r.Tools = kafka.Tools(s.Version)
	}
	return r
}

// lock resolves the release's exact contents and stores their digest in s, for packs to verify later. If the
// release has no lock file yet, it writes one into the project.
func (e *Env) lock(ctx context.Context, s *Software) error {
	var l release.Lock
	written, err := e.Store.WithLocks(ctx, func() (err error) {
		l, err = s.Lock(e.Project)
		return err
	})
	for _, file := range written {
		p.GetLogger(ctx).Warning(release.Written(file))
	}
	if err != nil {
		return err
	}
	digest, err := e.Store.Digest(ctx, l)
	if err != nil {
		return err
	}
	*s.Digest = &digest
	return e.warnOfArchive(ctx, s, l)
}

// warnOfArchive warns if a Kafka archive contains another version than the declared one. It is not an error, because
// that used to be the only way to run some patch releases.
func (e *Env) warnOfArchive(ctx context.Context, s *Software, l release.Lock) error {
	if s.Name != kafka.ReleaseName || !slices.ContainsFunc(l.Items, func(i release.Item) bool { return i.Unpack != nil }) {
		return nil
	}
	files, err := e.Store.Resolve(ctx, l)
	if found := kafka.VersionIn(files); found != "" && found != s.Version {
		p.GetLogger(ctx).Warningf("the release archive contains Kafka %s, but the declared version is %s; set the version to %[1]s, or use the archive of %[2]s", found, s.Version)
	}
	return err
}

// sizeUploads sets the size of each step that uploads the release. Containers read it from the workstation's cache.
func (e *Env) sizeUploads(ctx context.Context, plan fleet.Plan, ts Targets, s *Software) error {
	size := sync.OnceValues(func() (int64, error) {
		l, err := s.Lock(e.Project)
		if err != nil {
			return 0, err
		}
		return e.Store.Size(ctx, l)
	})
	for _, m := range plan.Machines {
		for i, step := range m.Steps {
			if !step.Unpacks() || ts[m.Machine].Host.Container {
				continue
			}
			bytes, err := size()
			if err != nil {
				return err
			}
			m.Steps[i].Bytes = bytes
		}
	}
	return nil
}

// packs returns a function that downloads and packs the component's release when the first machine needs it.
// Concurrent callers wait and share the result.
func (e *Env) packs(s *Software) machine.Packs {
	var mu sync.Mutex
	var packed *machine.Pack
	return func(ctx context.Context, want machine.Release) (machine.Pack, error) {
		mu.Lock()
		defer mu.Unlock()
		if packed != nil {
			return *packed, nil
		}
		p, err := e.pack(ctx, s, want)
		if err != nil {
			return machine.Pack{}, err
		}
		packed = &machine.Pack{Size: p.Size, Gzip: p.Encoding == release.Gzip, Open: p.Open}
		return *packed, nil
	}
}

func (e *Env) pack(ctx context.Context, s *Software, want machine.Release) (release.Pack, error) {
	l, err := s.Lock(e.Project)
	if err != nil {
		return release.Pack{}, fmt.Errorf("release %s %s: %w", want.Name, want.Version, err)
	}
	digest, err := e.Store.Digest(ctx, l)
	if err != nil {
		return release.Pack{}, err
	}
	if digest != want.Digest {
		return release.Pack{}, fmt.Errorf("release %s changed after the plan was created (digest %.12s, expected %.12s); run the command again", l, digest, want.Digest)
	}
	return e.Store.Pack(ctx, l)
}
