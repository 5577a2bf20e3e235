package kafka

// Options holds the settings that the stack file, the Kafka resource and [Spec] share. A field's zero value selects
// its default. The comments are the source of the reference, and follow the conventions of package infra/stack/config.
type Options struct {
	// Voters lists the machines whose brokers are also controllers in combined mode, at most five. All other brokers
	// are brokers only. Defaults to the five brokers with the lowest IDs.
	Voters []string `yaml:"voters" pulumi:"voters,optional"`
	// ControllerDataDir is the metadata directory of dedicated controllers. Defaults to
	// `/var/lib/weir/kafka-controller`.
	ControllerDataDir string `yaml:"controllerDataDir" pulumi:"controllerDataDir,optional"`
	// ControllerHeap is the heap size (-Xmx) of dedicated controllers. Defaults to `192m`.
	ControllerHeap string `yaml:"controllerHeap" pulumi:"controllerHeap,optional" number:"text"`
	// ControllerConfig holds settings that override `config` on dedicated controllers.
	ControllerConfig Settings `yaml:"controllerConfig" pulumi:"controllerConfig,optional"`
	// Chroot is the ZooKeeper path under which the cluster stores its metadata, such as `/kafka`. Defaults to the root
	// path.
	Chroot string `yaml:"chroot" pulumi:"chroot,optional"`
	// DiskReserve is the space that a file keeps allocated on each data disk of the brokers and controllers, such as
	// `512m` or `1g`. Only `ops disk free` releases it. See [All disks are full](../data.md#all-disks-are-full).
	// Defaults to no reserve.
	DiskReserve string `yaml:"diskReserve" pulumi:"diskReserve,optional" number:"text"`
	// LogLevels maps logger names, or `root`, to their level on all brokers and controllers: `TRACE`, `DEBUG`, `INFO`,
	// `WARN`, `ERROR` or `FATAL`. See [Log levels](../troubleshooting.md#log-levels).
	LogLevels Settings `yaml:"logLevels" pulumi:"logLevels,optional"`
	// ShutdownTimeoutSeconds is how long a broker may take to shut down. After that, it is killed, and has to recover
	// its logs when it starts. Defaults to `180`.
	ShutdownTimeoutSeconds int `yaml:"shutdownTimeoutSeconds" pulumi:"shutdownTimeoutSeconds,optional"`
	// StartWaitSeconds is how long a broker that has lost the ends of its logs waits for other brokers to lead, from
	// `30` to `604800`, or `-1` for no limit. See [Power failures](../power-failures.md#the-bounded-wait). Defaults to
	// two minutes plus an estimate of the log recovery.
	StartWaitSeconds int `yaml:"startWaitSeconds" pulumi:"startWaitSeconds,optional"`
	// OpenFiles is the open file limit of each broker, which needs a file descriptor for every log segment and
	// connection. It cannot be lower than the default. Defaults to `100000`.
	OpenFiles int `yaml:"openFiles" pulumi:"openFiles,optional"`
	// MaxConcurrentRestarts is how many brokers may restart at the same time, if they are in the same rack and share no
	// partition. See [Restart in batches](../changes.md#restart-in-batches). Defaults to `1`.
	MaxConcurrentRestarts int `yaml:"maxConcurrentRestarts" pulumi:"maxConcurrentRestarts,optional"`
	// RebuildThrottle limits how fast a broker copies the replicas that it has lost with a disk or a machine, and keeps
	// leadership off it during the copy. It is a rate such as `80MiB/s`, or `auto`. See
	// [Throttle a rebuild](../data.md#throttle-a-rebuild). Defaults to no limit.
	RebuildThrottle string `yaml:"rebuildThrottle" pulumi:"rebuildThrottle,optional"`
	// MinHealthySeconds is how long the cluster must stay healthy before each broker restarts. See
	// [Pace a restart](../changes.md#pace-a-restart). Optional.
	MinHealthySeconds int `yaml:"minHealthySeconds" pulumi:"minHealthySeconds,optional"`
	// BeforeRestart is a shell command that runs on the workstation before each broker restarts. The run stops if it
	// fails. See [Hooks](../changes.md#hooks). Optional.
	BeforeRestart string `yaml:"beforeRestart" pulumi:"beforeRestart,optional"`
	// AfterRestart is a shell command that runs on the workstation once each restarted broker is back. The run stops if
	// it fails. Optional.
	AfterRestart string `yaml:"afterRestart" pulumi:"afterRestart,optional"`
	// HookTimeoutSeconds is how long `beforeRestart` or `afterRestart` may run before it is killed. Defaults to `600`.
	HookTimeoutSeconds int `yaml:"hookTimeoutSeconds" pulumi:"hookTimeoutSeconds,optional"`
	// RaiseLevels finalizes upgrades automatically: the next `ops up` after an upgrade raises the feature levels to
	// match the software. This cannot be undone.
	RaiseLevels bool `yaml:"raiseLevels" pulumi:"raiseLevels,optional"`
}

// Settings is a map whose values are passed through as written.
type Settings map[string]string
