package testenv

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/system"
	"golang.org/x/crypto/ssh"

	"weir/testenv/child"
)

func TestSpec_Validation(t *testing.T) {
	good := Spec{Stack: "local", Name: "weir-1", Subnet: "10.89.7.0/24", Address: "10.89.7.11", KeysDir: ".weir/local"}
	for _, test := range []struct {
		name  string
		edit  func(s *Spec)
		wants []string
	}{
		{"valid", func(*Spec) {}, nil},
		{"subnet with host bits set", func(s *Spec) { s.Subnet = "10.89.7.5/24" }, nil},
		{"no names", func(s *Spec) { s.Stack, s.Name = "", "" }, []string{`stack name ""`, `machine name ""`}},
		{"invalid host name", func(s *Spec) { s.Name = "weir_1" }, []string{`machine name "weir_1"`}},
		{"subnet without a prefix length", func(s *Spec) { s.Subnet = "10.89.7.0" }, []string{`subnet "10.89.7.0"`}},
		{"an IPv6 subnet", func(s *Spec) { s.Subnet = "fd00::/64" }, []string{"expected an IPv4 CIDR prefix"}},
		{"subnet too small", func(s *Spec) { s.Subnet = "10.89.7.0/30" }, []string{"/29 or larger"}},
		{"invalid address", func(s *Spec) { s.Address = "weir-1" }, []string{`address "weir-1"`}},
		{"address outside the subnet", func(s *Spec) { s.Address = "10.89.8.11" }, []string{"10.89.8.11 is not in subnet 10.89.7.0/24"}},
		{"network address", func(s *Spec) { s.Address = "10.89.7.0" }, []string{"is reserved"}},
		{"gateway address", func(s *Spec) { s.Address = "10.89.7.1" }, []string{"is reserved"}},
		{"broadcast address", func(s *Spec) { s.Address = "10.89.7.255" }, []string{"is reserved"}},
		{"memory limit too low", func(s *Spec) { s.MemoryMB = 1 }, []string{"memory limit 1 MB"}},
		{"multiple errors", func(s *Spec) { s.Name, s.KeysDir, s.Subnet = "A", "", "x" }, []string{"machine name", "keys directory", "subnet"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := good
			test.edit(&s)
			_, err := s.parse()
			if (err == nil) != (test.wants == nil) {
				t.Fatalf("got %v, want %q", err, test.wants)
			}
			for _, want := range test.wants {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("got %q, want it to say %q", err, want)
				}
			}
		})
	}
}

func TestHostConfig_DependsOnCgroupVersion(t *testing.T) {
	for _, test := range []struct {
		version string
		bind    string
	}{{"1", "/sys/fs/cgroup:/sys/fs/cgroup:ro"}, {"2", "/sys/fs/cgroup:/sys/fs/cgroup:rw"}} {
		var h container.HostConfig
		info := system.Info{CgroupVersion: test.version}
		Spec{Stack: "s", Name: "m", MemoryMB: 512}.configureHost(&h, info)
		if !slices.Equal(h.Binds, []string{test.bind}) || h.CgroupnsMode != container.CgroupnsModeHost || h.Privileged {
			t.Errorf("version %s: binds %q, namespace %q, privileged %t", test.version, h.Binds, h.CgroupnsMode, h.Privileged)
		}
		Spec{Stack: "s", Name: "m", Shared: "/home/me/cache"}.configureHost(&h, info)
		if want := []string{test.bind, "/home/me/cache:/var/cache/weir"}; !slices.Equal(h.Binds, want) {
			t.Errorf("binds %q, want %q", h.Binds, want)
		}
		Spec{Stack: "s", Name: "m", MemoryMB: 512}.configureHost(&h, info)
		if h.Memory != 512<<20 || h.MemorySwap != h.Memory {
			t.Errorf("memory %d, with swap %d, want 512 MiB and no swap", h.Memory, h.MemorySwap)
		}
	}
}

func TestPrepareKeys_GeneratesKeysOnceAndWritesSSHConfig(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a b", "local") // paths may contain spaces
	spec := Spec{Stack: "local", Subnet: "10.89.7.0/24", KeysDir: dir}
	prepare := func(name, address string) keys {
		t.Helper()
		s := spec
		s.Name, s.Address = name, address
		netCfg, err := s.parse()
		if err != nil {
			t.Fatal(err)
		}
		k, err := prepareKeys(s, netCfg)
		if err != nil {
			t.Fatal(err)
		}
		return k
	}
	two := prepare("m2", "10.89.7.12")
	one := prepare("m1", "10.89.7.11")
	again := prepare("m1", "10.89.7.11")
	if string(again.host.private) != string(one.host.private) || string(again.client.private) != string(two.client.private) {
		t.Error("keys were made anew")
	}
	if string(one.host.private) == string(two.host.private) {
		t.Error("two machines have one host key")
	}
	for name, want := range map[string]os.FileMode{clientKeyFile: 0o600, "machines/m1/" + hostKeyFile: 0o600, clientKeyFile + ".pub": 0o644} {
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: got %v, %v, want mode %o", name, info, err, want)
		}
	}
	known, err := os.ReadFile(filepath.Join(dir, knownHostsFile))
	want := "m1,10.89.7.11 " + withoutComment(one.host.authorized) + "\nm2,10.89.7.12 " + withoutComment(two.host.authorized) + "\n"
	if err != nil || string(known) != want {
		t.Errorf("known_hosts: got %q, %v, want %q", known, err, want)
	}
	if _, _, _, _, err := ssh.ParseAuthorizedKey(one.client.authorized); err != nil {
		t.Errorf("client key %q: %v", one.client.authorized, err)
	}
	t.Run("ssh accepts the configuration", func(t *testing.T) {
		out, err := exec.Command(child.Program(t, "ssh"), "-G", "-F", filepath.Join(dir, sshConfigFile), "m2").CombinedOutput()
		for _, want := range []string{"hostname 10.89.7.12\n", "user root\n", "hostkeyalias m2\n", "identityfile " + dir + "/" + clientKeyFile + "\n", "stricthostkeychecking true\n"} {
			if !strings.Contains(string(out), want) {
				t.Errorf("got %s, %v, want %q in it", out, err, want)
			}
		}
	})
	t.Run("a removed machine is unlisted until it is recreated", func(t *testing.T) {
		t.Setenv("XDG_CACHE_HOME", t.TempDir())
		listed := func() (in []bool) {
			for _, file := range []string{knownHostsFile, sshConfigFile} {
				text, err := os.ReadFile(filepath.Join(dir, file))
				if err != nil || !strings.Contains(string(text), "m1") {
					t.Errorf("%s: got %q, %v, want m1 in it", file, text, err)
				}
				// A random key or directory name may contain "m2" too.
				in = append(in, strings.Contains(string(text), "\nm2,") || strings.Contains(string(text), "\nHost m2\n"))
			}
			return in
		}
		gone := spec
		gone.Name = "m2"
		for _, c := range []struct {
			address string
			want    bool
		}{{"10.89.7.99", true}, {"10.89.7.12", false}, {"10.89.7.12", false}} {
			gone.Address = c.address
			if err := Unlist(t.Context(), gone); err != nil {
				t.Fatal(err)
			}
			if got := listed(); !slices.Equal(got, []bool{c.want, c.want}) {
				t.Errorf("without the one at %s: got m2 listed %v, want %t", c.address, got, c.want)
			}
		}
		if k := prepare("m2", "10.89.7.12"); string(k.host.private) != string(two.host.private) || !listed()[0] {
			t.Error("made anew, it has another key, or is not listed")
		}
	})
	t.Run("a corrupt key is reported, not replaced", func(t *testing.T) {
		path := filepath.Join(dir, clientKeyFile)
		if err := os.WriteFile(path, []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ensureKey(path, ""); err == nil || !strings.Contains(err.Error(), "delete the file") {
			t.Errorf("got %v, want advice to remove the file", err)
		}
	})
}

func TestLock_MutualExclusion(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	var group sync.WaitGroup
	var mu sync.Mutex
	holders, maxHolders := 0, 0
	count := func(d int) {
		mu.Lock()
		defer mu.Unlock()
		holders += d
		maxHolders = max(maxHolders, holders)
	}
	for range 8 {
		group.Go(func() {
			release, err := lock(t.Context(), "one")
			if err != nil {
				t.Error(err)
				return
			}
			count(1)
			time.Sleep(time.Millisecond) // give another goroutine a chance to acquire the lock
			count(-1)
			release()
		})
	}
	group.Wait()
	if maxHolders != 1 {
		t.Errorf("%d held the lock at once", maxHolders)
	}
	release, err := lock(t.Context(), "one")
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := lock(ctx, "one"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("while it is held: got %v, want the end of the wait", err)
	}
}
