package program

import (
	"testing"

	"weir/infra/stack/config"
)

func TestRevision_IsEqualInClones(t *testing.T) {
	of := func(home, root, key string) string {
		ssh := config.SSH{PrivateKeyFile: root + key, KnownHosts: home + "/.ssh/known_hosts"}
		digest, err := revision(config.Config{Root: root, SSH: ssh}, home)
		if err != nil {
			t.Fatal(err)
		}
		return digest
	}
	want := of("/home/al", "/home/al/shop", "/key")
	if got := of("/Users/bo", "/work/R&D", "/key"); got != want {
		t.Errorf("got %s in a clone, want %s", got, want)
	}
	if of("/home/al", "/home/al/shop", "/other") == want {
		t.Error("got the same revision with another key, want a different one")
	}
}
