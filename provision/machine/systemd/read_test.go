package systemd

import (
	"reflect"
	"testing"
)

func FuzzAUnitTellsWhatItWasWrittenFrom(f *testing.F) {
	for _, s := range []string{"", "plain", "two words", `say "hi"`, `C:\new`, "100%n", "$HOME ${USER} $$", "a\nb\tc\x7f", "größe 页", "#", ";", `\`, "=", "-Xmx1g", " "} {
		f.Add(s, "x")
		f.Add("--a=b", s)
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		if !Representable(a) || !Representable(b) {
			t.Skip()
		}
		want := Service{User: "weir-x", Command: []string{"/opt/x/current/bin/x", a, b}, Environment: []Variable{{"ONE", a}, {"TWO", b}}}
		got, err := Read(want.String())
		if err != nil {
			t.Fatalf("%q, %q: %v", a, b, err)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got  %+v\nwant %+v", got, want)
		}
	})
}

func TestJVMSettings_RoundTrip(t *testing.T) {
	for _, want := range [][2]string{{"", ""}, {"512m", ""}, {"2g", "-XX:+UseSerialGC  -XX:TieredStopAtLevel=1"}} {
		s := Service{Environment: JVMVariables(want[0], want[1], "/tmp/x", "/var/log/x", "/etc/x")}
		if heap, options := s.JVMSettings(); heap != want[0] || options != want[1] {
			t.Errorf("got %q and %q, want %q", heap, options, want)
		}
	}
}

func TestRead_RejectsTruncatedUnit(t *testing.T) {
	for _, line := range []string{`ExecStart=/bin/x "a`, `Environment="A=\`, `Environment="A=\xzz"`, `Environment="A=%`} {
		if s, err := Read(line); err == nil {
			t.Errorf("%s: got %+v, want an error", line, s)
		}
	}
}

func TestRead_EmptyPeerList(t *testing.T) {
	if s, err := Read(PeersKey + "=\n"); err != nil || len(s.Peers) > 0 {
		t.Errorf("got peers %q, %v; want none", s.Peers, err)
	}
}
