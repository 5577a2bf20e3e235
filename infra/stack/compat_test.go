package stack_test

import "weir/infra/stack"

// These literals use the fields of the first release, as external programs do. Moving a field into an embedded
// type would break their builds.
var (
	_ = stack.ZooKeeper{
		Members: map[string]int{}, ClientPort: 1, PeerPort: 1, ElectionPort: 1, TickTime: 1, InitLimit: 1, SyncLimit: 1,
		Heap: "", JVMOptions: "", User: "", ConfigDir: "", DataDir: "", Plain: true, Config: stack.Settings{}, Adopt: true,
	}
	_ = stack.Kafka{
		Version: "", Brokers: map[string]int32{}, Port: 1, Bind: "", Chroot: "",
		Heap: "", JVMOptions: "", User: "", ConfigDir: "", DataDir: "", Plain: true, Config: stack.Settings{}, Adopt: true,
		DeleteData: true, Release: &stack.Release{Archive: "", SHA256: ""},
	}
	// Fields added in later releases.
	_ = stack.Kafka{
		Mode: "", Controllers: map[string]int32{}, ControllerDataDir: "", ControllerHeap: "", ControllerConfig: stack.Settings{}, Listeners: []stack.Listener{},
		Secrets: []string{}, TLS: &stack.TLS{}, Security: &stack.Security{}, DataDirs: []string{}, Receipt: new(bool), Balance: "", RaiseLevels: true,
	}
)
