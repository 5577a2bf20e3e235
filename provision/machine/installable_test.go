package machine

import (
	"testing"

	"weir/provision/remote/remotetest"
)

func TestInstallable(t *testing.T) {
	const names = "openjdk-17-jre-headless or openjdk-21-jre-headless or default-jre-headless"
	for _, c := range []struct{ name, by, answer, why string }{
		{"no output means available", "apt", "", ""},
		{"package manager output is the reason", "apt", "cannot\nE: Unable to locate package\nW: Failed to fetch\n",
			"apt-get cannot find " + names + ": E: Unable to locate package\nW: Failed to fetch"},
		{"unavailable without output", "apt", "cannot\n", "apt-get cannot find " + names},
		{"no package manager", "", "", "no supported package manager found; tried apt-get, dnf, yum, zypper, pacman"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := remotetest.New("weir-1")
			if c.by != "" {
				r.On(remotetest.Step("package lookup"), remotetest.Stdout(c.answer))
			}
			why, err := Installable(t.Context(), r, jre, c.by)
			if err != nil || why != c.why {
				t.Errorf("got %q, error %v; want %q", why, err, c.why)
			}
		})
	}
}
