package machine

import (
	"testing"

	"weir/provision/machine/process"
)

// withFixedSettings returns the state of a server with fixed settings, and a machine on which it is running
// with the given configuration.
func withFixedSettings(content string) (State, Observed) {
	const file, unit = "/etc/weir/test/test.properties", "weir-test.service"
	want := State{
		Cluster: "c", Component: "test",
		Files: []File{{Path: file, Content: "port=2\nserver.1=a:5:6\nserver.2=b:5:6\nregistry=x:1,y:1/in\n", Fixed: []Fixed{
			{Key: "data", Setting: "data", Part: "(.*)", Running: true},
			{Key: "port", Setting: "port", Running: true},
			{Key: "peers", Setting: "server.", Part: `:(\d+):\d+$`, Running: true},
			{Key: "registry", Setting: "registry", Part: `([^,/]+:\d+)`, Common: true, Running: true},
			{Key: "path", Setting: "registry", Part: `(/.*)$`, Running: true, Stopped: true},
		}}},
		Services: []Service{{Unit: unit, Watches: []string{file}}},
	}
	return want, Observed{
		Manifests: map[string]Manifest{"test": want.Manifest()},
		Files:     map[string]ObservedFile{file: {Known: true, Content: content}},
		Services:  map[string]ObservedService{unit: {Active: "active", Sub: "running"}},
	}
}

func TestMoves_DetectsChangedFixedSettings(t *testing.T) {
	const as = "port=2\nserver.1=a:5:6\nserver.2=b:5:6\nregistry=x:1,y:1/in\n"
	for _, c := range []struct {
		name, content string
		arrange       func(*State, *Observed)
		want          string
	}{
		{"only a comment differs", "# by hand\n" + as, nil, ""},
		{"another port", "port=1\n", nil, "port 1 to 2; "},
		{"another peer port", as + "server.2=b:7:6\n", nil, "peers 7 to 5; "},
		{"another address for one peer", as + "server.2=c:5:6\n", nil, ""},
		{"peer added", "port=2\nserver.1=a:5:6\nregistry=x:1,y:1/in\n", nil, ""},
		{"one registry address remains", as + "registry=z:1,y:1/in\n", nil, ""},
		{"no registry address remains", as + "registry=z:1/in\n", nil, "registry z:1 to x:1,y:1; "},
		{"another path in the registry", as + "registry=x:1/out\n", nil, "path /out to /in; "},
		{"port may change while stopped", "port=1\nregistry=x:1/in\n", func(_ *State, o *Observed) { o.Services = nil }, ""},
		{"path may not change while stopped", as + "registry=x:1/out\n", func(_ *State, o *Observed) { o.Services = nil }, "path /out to /in; "},
		{"file was modified after startup", "port=1\n", func(want *State, o *Observed) {
			v := o.Services[want.Services[0].Unit]
			v.Outdated = []string{want.Files[0].Path}
			o.Services[want.Services[0].Unit] = v
		}, ""},
		{"file predates weir", "port=1\n", func(_ *State, o *Observed) { o.Manifests, o.Services = nil, nil }, ""},
		{"adopted server listens on another port", as, func(want *State, o *Observed) {
			want.Services[0].Takeover = &Takeover{Main: "Main", Keys: []string{"data"}, Data: "/data/it"}
			o.Services = nil
			o.Servers = []process.Java{{Main: "Main", Args: []string{"/x"}, Config: as + "port=1\nregistry=localhost:1/in\ndata=/data/it\n"}}
		}, "port 1 to 2; "},
		{"adopted server uses a legacy key", as, func(want *State, o *Observed) {
			want.Services[0].Takeover = &Takeover{Main: "Main", Keys: []string{"data"}, Data: "/data/it"}
			want.Files[0].Fixed = append(want.Files[0].Fixed, Fixed{Key: "port", Setting: "oldport", Part: `^(\d+)$`, Running: true})
			o.Services = nil
			o.Servers = []process.Java{{Main: "Main", Args: []string{"/x"}, Config: as + "oldport=2\ndata=/data/it\n"}}
		}, ""},
	} {
		want, is := withFixedSettings(c.content)
		if c.arrange != nil {
			c.arrange(&want, &is)
		}
		got := ""
		for _, m := range Moves(want, is) {
			got += m.Key + " " + m.From + " to " + m.To + "; "
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestDiff_ChownsDataOnlyWhileStopped(t *testing.T) {
	const unit = "weir-kafka.service"
	for _, c := range []struct {
		active, want string
	}{
		{"inactive", "data 0750 old:old -> 0750 weir-kafka:weir-kafka, recursively"},
		{"active", "directory 0750 old:old -> 0750 weir-kafka:weir-kafka"},
	} {
		want := broker()
		is := settled(want)
		is.Services[unit] = ObservedService{Load: "loaded", Active: c.active, Sub: "running", Enabled: true}
		is.Directories["/var/lib/weir/kafka"] = Entry{Kind: "directory", Owner: "old", Group: "old", Mode: 0o750}
		got := ""
		for _, s := range Diff("m", want, is).Steps {
			if s.Target == "/var/lib/weir/kafka" {
				got = s.Kind + " " + s.Detail
			}
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.active, got, c.want)
		}
	}
}
