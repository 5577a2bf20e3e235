package lifecycle

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"weir/provision/machine"
)

const (
	brokerUnit  = "weir-kafka.service"
	brokerFile  = "/etc/weir/kafka/server.properties"
	secretFile  = "/etc/weir/kafka/secret"
	onceFile    = "/var/lib/weir/kafka/cluster.id"
	brokerDir   = "/etc/weir/kafka"
	stoppedUnit = "weir-idle.service"
	bootUnit    = "weir-boot.service"
)

// fullState returns a state that contains every kind of resource that Shown renders.
func fullState() machine.State {
	release := machine.Release{Name: "kafka", Version: "3.9.2", Digest: machine.Digest("tree"), Root: "/opt/weir/kafka"}
	return machine.State{
		Cluster: "test", Component: "kafka",
		Packages:    []machine.Package{{Name: "openjdk", Provides: "java"}},
		Users:       []machine.User{{Name: "weir-kafka", Home: "/var/lib/weir"}},
		Directories: []machine.Directory{{Path: brokerDir, Owner: "root", Group: "root", Mode: 0o755, Exclusive: true}},
		Files: []machine.File{
			{Path: brokerFile, Owner: "root", Group: "root", Mode: 0o644, Content: "broker.id=0\n"},
			{Path: secretFile, Owner: "root", Group: "root", Mode: 0o600, Content: "hush", Secret: true},
			{Path: onceFile, Owner: "root", Group: "root", Mode: 0o600, Content: "first", Once: true},
		},
		Releases: []machine.Release{release},
		Services: []machine.Service{{Unit: brokerUnit, Watches: []string{brokerFile, release.Link()}}, {Unit: stoppedUnit, Stopped: true}, {Unit: bootUnit, AtBoot: true}},
		Sysctls:  []machine.Sysctl{{Key: "vm.swappiness", Value: "1"}},
	}
}

// convergedObservation returns the observation of a machine that exactly matches s.
func convergedObservation(s machine.State) machine.Observed {
	o := machine.Observed{
		Facts:     machine.Facts{Systemd: true},
		Manifests: map[string]machine.Manifest{s.Component: s.Manifest()},
		Packages:  map[string]string{}, Users: map[string]bool{}, Directories: map[string]machine.Entry{},
		Files: map[string]machine.ObservedFile{}, Releases: map[string]machine.ObservedRelease{},
		Links: map[string]string{}, Services: map[string]machine.ObservedService{}, Sysctls: map[string]string{},
	}
	for _, p := range s.Packages {
		o.Packages[p.Name] = "17"
	}
	for _, u := range s.Users {
		o.Users[u.Name] = true
	}
	for _, d := range s.Directories {
		o.Directories[d.Path] = machine.Entry{Kind: "directory", Owner: d.Owner, Group: d.Group, Mode: d.Mode}
	}
	for _, f := range s.AllFiles() {
		observed := machine.ObservedFile{Entry: machine.Entry{Kind: "regular file", Owner: f.Owner, Group: f.Group, Mode: f.Mode}, SHA256: machine.Digest(f.Content)}
		if !f.Secret && !f.Once { // the contents of secret and write-once files are never fetched
			observed.Content, observed.Known = f.Content, true
		}
		o.Files[f.Path] = observed
	}
	for _, r := range s.Releases {
		o.Releases[r.Dir()], o.Links[r.Link()] = machine.ObservedRelease{Digest: r.Digest}, r.Dir()
	}
	for _, v := range s.Services {
		o.Services[v.Unit] = machine.ObservedService{Load: "loaded", Active: "active", Sub: "running", Enabled: true}
		if v.Stopped || v.AtBoot {
			o.Services[v.Unit] = machine.ObservedService{Load: "loaded", Active: "inactive", Sub: "dead", Enabled: v.AtBoot}
		}
	}
	for _, c := range s.Sysctls {
		o.Sysctls[c.Key] = c.Value
	}
	return o
}

// flatten returns all values in s, keyed by their path.
func flatten(s Shown) map[string]string {
	all := map[string]string{
		"packages": strings.Join(s.Packages, " "), "users": strings.Join(s.Users, " "), "strangers": strings.Join(s.Unmanaged, " "),
	}
	if s.Manifest != nil {
		all["manifest"] = *s.Manifest
	}
	for path, f := range s.Files {
		all["files "+path+" content"], all["files "+path+" mode"] = f.Content, f.Mode
	}
	for kind, texts := range map[string]map[string]string{
		"directories": s.Directories, "releases": s.Releases, "services": s.Services, "sysctls": s.Sysctls,
	} {
		for key, text := range texts {
			all[kind+" "+key] = text
		}
	}
	return all
}

// differing returns the paths at which two states differ, each with the value from the second state.
func differing(desired, observed Shown) map[string]string {
	a, b := flatten(desired), flatten(observed)
	diff := map[string]string{}
	for place := range a {
		if text, ok := b[place]; !ok {
			diff[place] = "(nothing)"
		} else if text != a[place] {
			diff[place] = text
		}
	}
	for place, text := range b {
		if _, ok := a[place]; !ok {
			diff[place] = text
		}
	}
	return diff
}

// edit modifies a struct value in a map.
func edit[V any](m map[string]V, key string, change func(*V)) {
	v := m[key]
	change(&v)
	m[key] = v
}

func TestShowObserved_DiffersOnlyInDriftedField(t *testing.T) {
	release := fullState().Releases[0]
	served := func(change func(*machine.ObservedService)) func(*machine.Observed) {
		return func(observed *machine.Observed) { edit(observed.Services, brokerUnit, change) }
	}
	for _, c := range []struct {
		name  string
		drift func(observed *machine.Observed)
		want  map[string]string
	}{
		{"no drift", func(*machine.Observed) {}, map[string]string{}},
		{"file content", func(observed *machine.Observed) {
			edit(observed.Files, brokerFile, func(f *machine.ObservedFile) {
				f.Content, f.SHA256 = "broker.id=9\n", machine.Digest("broker.id=9\n")
			})
		}, map[string]string{"files " + brokerFile + " content": "broker.id=9\n"}},
		{"content too large to show", func(observed *machine.Observed) {
			edit(observed.Files, brokerFile, func(f *machine.ObservedFile) {
				f.Content, f.Known, f.Size, f.SHA256 = "", false, 1<<20, machine.Digest("large")
			})
		}, map[string]string{"files " + brokerFile + " content": "1048576 bytes, sha256:" + machine.Digest("large")}},
		{"secret content shown as digest", func(observed *machine.Observed) {
			edit(observed.Files, secretFile, func(f *machine.ObservedFile) { f.SHA256 = machine.Digest("loud") })
		}, map[string]string{"files " + secretFile + " content": "secret, sha256:" + machine.Digest("loud")}},
		{"file mode", func(observed *machine.Observed) {
			edit(observed.Files, brokerFile, func(f *machine.ObservedFile) { f.Mode = 0o666 })
		}, map[string]string{"files " + brokerFile + " mode": "0666 root:root"}},
		{"file owner", func(observed *machine.Observed) {
			edit(observed.Files, brokerFile, func(f *machine.ObservedFile) { f.Owner = "fams" })
		}, map[string]string{"files " + brokerFile + " mode": "0644 fams:root"}},
		{"symlink instead of file", func(observed *machine.Observed) {
			edit(observed.Files, brokerFile, func(f *machine.ObservedFile) { f.Kind, f.Mode = "symbolic link", 0o777 })
		}, map[string]string{"files " + brokerFile + " mode": "symbolic link 0777 root:root"}},
		{"missing file", func(observed *machine.Observed) { delete(observed.Files, brokerFile) },
			map[string]string{"files " + brokerFile + " content": "(nothing)", "files " + brokerFile + " mode": "(nothing)"}},
		{"directory mode", func(observed *machine.Observed) {
			edit(observed.Directories, brokerDir, func(e *machine.Entry) { e.Mode = 0o777 })
		}, map[string]string{"directories " + brokerDir: "0777 root:root"}},
		{"missing directory", func(observed *machine.Observed) { delete(observed.Directories, brokerDir) },
			map[string]string{"directories " + brokerDir: "(nothing)"}},
		{"unmanaged file", func(observed *machine.Observed) { observed.Unmanaged = []string{brokerDir + "/notes"} },
			map[string]string{"strangers": brokerDir + "/notes"}},
		{"stopped service", served(func(v *machine.ObservedService) { v.Active, v.Sub = "inactive", "dead" }),
			map[string]string{"services " + brokerUnit: "enabled, inactive (dead)"}},
		{"failed service", served(func(v *machine.ObservedService) { v.Active, v.Sub = "failed", "failed" }),
			map[string]string{"services " + brokerUnit: "enabled, failed (failed)"}},
		{"disabled service", served(func(v *machine.ObservedService) { v.Enabled = false }),
			map[string]string{"services " + brokerUnit: "not enabled, running"}},
		{"stopped and disabled service", served(func(v *machine.ObservedService) { v.Active, v.Sub, v.Enabled = "inactive", "dead", false }),
			map[string]string{"services " + brokerUnit: "stopped"}},
		{"service not installed", func(observed *machine.Observed) { delete(observed.Services, brokerUnit) },
			map[string]string{"services " + brokerUnit: "not enabled, not installed"}},
		{"masked service", served(func(v *machine.ObservedService) { v.Load, v.Enabled = "masked", false }),
			map[string]string{"services " + brokerUnit: "masked, running"}},
		{"failed service that should be stopped", func(observed *machine.Observed) {
			edit(observed.Services, stoppedUnit, func(v *machine.ObservedService) { v.Active, v.Sub = "failed", "failed" })
		}, map[string]string{}},
		{"process older than its config", served(func(v *machine.ObservedService) { v.Outdated = []string{brokerFile} }),
			map[string]string{"services " + brokerUnit: "enabled, running, restart pending"}},
		{"missing manifest", func(observed *machine.Observed) { delete(observed.Manifests, "kafka") }, map[string]string{"manifest": "missing"}},
		{"corrupt manifest", func(observed *machine.Observed) {
			delete(observed.Manifests, "kafka")
			observed.Damaged = map[string]machine.Damage{"kafka": {Reason: "was edited manually"}}
		}, map[string]string{"manifest": "corrupt (was edited manually)"}},
		{"manifest with an extra file", func(observed *machine.Observed) {
			edit(observed.Manifests, "kafka", func(m *machine.Manifest) { m.Files = append(m.Files, "/etc/weir/kafka/old") })
		}, map[string]string{"manifest": "does not match the declared state"}},
		{"unused release", func(observed *machine.Observed) { observed.Unused = []string{"/opt/weir/releases/old"} },
			map[string]string{"strangers": "/opt/weir/releases/old"}},
		{"unmanaged file with escape sequences in its name", func(observed *machine.Observed) { observed.Unmanaged = []string{brokerDir + "/\x1b[2J\xff"} },
			map[string]string{"strangers": `"` + brokerDir + `/\x1b[2J\xff"`}},
		{"binary content", func(observed *machine.Observed) {
			edit(observed.Files, brokerFile, func(f *machine.ObservedFile) { f.Content, f.Size, f.SHA256 = "\xff", 1, machine.Digest("\xff") })
		}, map[string]string{"files " + brokerFile + " content": "1 bytes, sha256:" + machine.Digest("\xff")}},
		{"running service that should be stopped", func(observed *machine.Observed) {
			observed.Services[stoppedUnit] = observed.Services[brokerUnit]
		}, map[string]string{"services " + stoppedUnit: "enabled, running"}},
		{"boot unit not enabled", func(observed *machine.Observed) {
			edit(observed.Services, bootUnit, func(v *machine.ObservedService) { v.Enabled = false })
		}, map[string]string{"services " + bootUnit: "not enabled"}},
		{"boot unit activating", func(observed *machine.Observed) {
			edit(observed.Services, bootUnit, func(v *machine.ObservedService) { v.Active, v.Sub = "activating", "start" })
		}, map[string]string{}},
		{"drop-in", served(func(v *machine.ObservedService) { v.DropIns = []string{"/etc/systemd/system/x.conf"} }),
			map[string]string{"services " + brokerUnit: "enabled, running, drop-in /etc/systemd/system/x.conf"}},
		{"deleted drop-in", served(func(v *machine.ObservedService) { v.DropInRead = true }),
			map[string]string{"services " + brokerUnit: "enabled, running, deleted drop-in still loaded"}},
		{"pending restart", served(func(v *machine.ObservedService) { v.RestartPending = true }),
			map[string]string{"services " + brokerUnit: "enabled, running, restart pending"}},
		{"modified release", func(observed *machine.Observed) {
			edit(observed.Releases, release.Dir(), func(r *machine.ObservedRelease) { r.Altered, r.Changes = true, []string{"a was changed"} })
		}, map[string]string{"releases kafka": releaseText("3.9.2", release.Digest) + ", modified manually (a was changed)"}},
		{"missing release", func(observed *machine.Observed) { delete(observed.Releases, release.Dir()) },
			map[string]string{"releases kafka": "(nothing)"}},
		{"different release in use", func(observed *machine.Observed) { observed.Links[release.Link()] = "/opt/weir/releases/kafka-old" },
			map[string]string{"releases kafka": "current symlink points to /opt/weir/releases/kafka-old"}},
		{"missing user", func(observed *machine.Observed) { delete(observed.Users, "weir-kafka") }, map[string]string{"users": ""}},
		{"missing package", func(observed *machine.Observed) { delete(observed.Packages, "openjdk") }, map[string]string{"packages": ""}},
		{"kernel setting", func(observed *machine.Observed) { observed.Sysctls["vm.swappiness"] = "60" },
			map[string]string{"sysctls vm.swappiness": "60"}},
		{"unsupported kernel setting", func(observed *machine.Observed) { delete(observed.Sysctls, "vm.swappiness") }, map[string]string{}},
		{"kernel setting in a container", func(observed *machine.Observed) {
			observed.Sysctls["vm.swappiness"], observed.Facts.Container = "60", true
		}, map[string]string{}},
	} {
		t.Run(c.name, func(t *testing.T) {
			state := fullState()
			observed := convergedObservation(state)
			c.drift(&observed)
			got := differing(showState(state), showObserved(state, observed))
			if !maps.Equal(got, c.want) {
				t.Errorf("differs:\n got %q\nwant %q", got, c.want)
			}
			// The plan must have steps exactly when the engine sees a diff.
			if steps := machine.Diff("m1", state, observed).Steps; (len(steps) > 0) != (len(got) > 0) {
				t.Errorf("shown to differ at %q, put right by %v", slices.Sorted(maps.Keys(got)), steps)
			}
			if drift := machine.Drift(state, observed); (len(drift) > 0) != (len(got) > 0) {
				t.Errorf("shown to differ at %q, listed as %+v", slices.Sorted(maps.Keys(got)), drift)
			}
		})
	}
}

func TestShown_OmitsSecrets(t *testing.T) {
	state := fullState()
	for name, shown := range map[string]Shown{"should be": showState(state), "is": showObserved(state, convergedObservation(state))} {
		for place, text := range flatten(shown) {
			if strings.Contains(text, "hush") {
				t.Errorf("what %s shows a secret at %s: %q", name, place, text)
			}
		}
	}
}
