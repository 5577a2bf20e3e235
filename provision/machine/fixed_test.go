package machine

import (
	"testing"

	"weir/provision/process"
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
		{"nothing but a comment differs", "# by hand\n" + as, nil, ""},
		{"another port", "port=1\n", nil, "port 1 to 2; "},
		{"another port for the others", as + "server.2=b:7:6\n", nil, "peers 7 to 5; "},
		{"another address for one of them", as + "server.2=c:5:6\n", nil, ""},
		{"one more of them", "port=2\nserver.1=a:5:6\nregistry=x:1,y:1/in\n", nil, ""},
		{"one address of the registry stays", as + "registry=z:1,y:1/in\n", nil, ""},
		{"none of them stays", as + "registry=z:1/in\n", nil, "registry z:1 to x:1,y:1; "},
		{"another path in the registry", as + "registry=x:1/out\n", nil, "path /out to /in; "},
		{"it is stopped, and may be moved to another port", "port=1\nregistry=x:1/in\n", func(_ *State, o *Observed) { o.Services = nil }, ""},
		{"it is stopped, and has its topics elsewhere", as + "registry=x:1/out\n", func(_ *State, o *Observed) { o.Services = nil }, "path /out to /in; "},
		{"the file was written since it started", "port=1\n", func(want *State, o *Observed) {
			v := o.Services[want.Services[0].Unit]
			v.Outdated = []string{want.Files[0].Path}
			o.Services[want.Services[0].Unit] = v
		}, ""},
		{"the file was there before weir", "port=1\n", func(_ *State, o *Observed) { o.Manifests, o.Services = nil, nil }, ""},
		{"a server that is taken over listens elsewhere", as, func(want *State, o *Observed) {
			want.Services[0].Takeover = &Takeover{Main: "Main", Keys: []string{"data"}, Data: "/data/it"}
			o.Services = nil
			o.Servers = []process.Java{{Main: "Main", Args: []string{"/x"}, Config: as + "port=1\nregistry=localhost:1/in\ndata=/data/it\n"}}
		}, "port 1 to 2; "},
		{"a server that is taken over has a key that is not written any more", as, func(want *State, o *Observed) {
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
		{"inactive", "data 0750 old:old to 0750 weir-kafka:weir-kafka, with all it holds"},
		{"active", "directory 0750 old:old to 0750 weir-kafka:weir-kafka"},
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
