package host

import (
	"slices"
	"strconv"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/problem"
)

// Keep is the value that leaves a setting unchanged on the machine.
const Keep = "keep"

// OS holds operating system settings. Each field is a value, Keep, or empty for the default. If a setting is
// changed from a value to Keep, the old value stays in effect until the next boot.
type OS struct {
	// OpenFiles is the open file limit for login sessions of the service users, from 1024 to 1048576 (default
	// 100000). It is needed because Kafka's tools also open a broker's files; the services get their limit from
	// their systemd units. The Kafka documentation ("OS" in "Hardware and OS") recommends "at least 100000
	// allowed file descriptors for the broker processes as a starting point".
	OpenFiles string
	// MaxMapCount is vm.max_map_count, from 65530 to 2147483647 (default 262144). According to the same
	// section, each log segment uses two memory maps, so 50,000 partitions "likely cause broker crash with
	// OutOfMemoryError (Map failed)" at the usual limit of 65,530. The default allows about 131,000 segments.
	MaxMapCount string
	// Swappiness is vm.swappiness, from 0 to 100. The default of 1 swaps only to avoid running out of memory,
	// because a JVM whose heap is swapped out pauses for longer than its ZooKeeper session timeout. The
	// ZooKeeper Administrator's Guide ("Things to Avoid") warns: "you should not create a situation in which
	// ZooKeeper swaps to disk".
	Swappiness string
	// TransparentHugePages is always, madvise (the default) or never. With always, the kernel can stall an
	// allocating process while it compacts memory to create huge pages (see defrag in the kernel's "Transparent
	// Hugepage Support"). With madvise, only processes that opt in get huge pages, which a JVM does with
	// -XX:+UseTransparentHugePages. The Kafka documentation makes no recommendation.
	TransparentHugePages string
}

// Keys of the kernel settings, used both on the machine and in output.
const (
	maxMapCount = "vm.max_map_count"
	swappiness  = "vm.swappiness"
	hugePages   = "/sys/kernel/mm/transparent_hugepage/enabled"
)

// defaultMaxMapCount is a minimum, because Debian 13 and Ubuntu 24.04 have 1048576.
const defaultMaxMapCount = "262144"

// HugePagesUnit is the unit that configures transparent huge pages at boot. A unit is needed because the
// setting is not a sysctl.
const HugePagesUnit = "weir-hugepages.service"

// limitsPath is the limits file that PAM applies on login and when switching users.
const limitsPath = "/etc/security/limits.d/60-weir.conf"

// WithDefaults returns o with empty fields set to their defaults.
func (o OS) WithDefaults() OS {
	for _, f := range []struct {
		field *string
		value string
	}{
		{&o.OpenFiles, "100000"}, {&o.MaxMapCount, defaultMaxMapCount},
		{&o.Swappiness, "1"}, {&o.TransparentHugePages, "madvise"},
	} {
		if *f.field == "" {
			*f.field = f.value
		}
	}
	return o
}

// Validate adds a problem for each invalid setting. at is the path prefix for the problems.
func (o OS) Validate(at string, problems *problem.List) {
	o = o.WithDefaults()
	for _, f := range []struct {
		key, value string
		low, high  int
	}{
		{"openFiles", o.OpenFiles, 1024, 1 << 20},        // a higher limit would also require raising fs.nr_open
		{"maxMapCount", o.MaxMapCount, 65530, 1<<31 - 1}, // from the kernel's default to the maximum of a C int
		{"swappiness", o.Swappiness, 0, 100},             // values above 100 prefer swapping to dropping the page cache
	} {
		// Reject "+1" and "01": the kernel reads them back as "1", which would show up as permanent drift.
		if n, err := strconv.Atoi(f.value); f.value != Keep && (err != nil || strconv.Itoa(n) != f.value || n < f.low || n > f.high) {
			problems.Add(at+"."+f.key, "invalid value %q; must be an integer between %d and %d, or \"keep\" to leave the machine's setting unchanged", f.value, f.low, f.high)
		}
	}
	if pages := []string{"always", "madvise", "never", Keep}; !slices.Contains(pages, o.TransparentHugePages) {
		problems.Add(at+".transparentHugePages", "invalid value %q; must be one of %s", o.TransparentHugePages, strings.Join(pages, ", "))
	}
}

// Sysctls returns the kernel settings that are not set to Keep, sorted by key.
func (o OS) Sysctls() []machine.Sysctl {
	o = o.WithDefaults()
	var all []machine.Sysctl
	for _, c := range []machine.Sysctl{
		{Key: hugePages, Value: o.TransparentHugePages},
		{Key: maxMapCount, Value: o.MaxMapCount, Minimum: o.MaxMapCount == defaultMaxMapCount},
		{Key: swappiness, Value: o.Swappiness},
	} {
		if c.Value != Keep {
			all = append(all, c)
		}
	}
	return all
}

// limits returns the file that sets the service users' open file limit, or nil if OpenFiles is Keep.
func (o OS) limits() []machine.File {
	o = o.WithDefaults()
	if o.OpenFiles == Keep {
		return nil
	}
	text := "# Written by weir: for people who run tools as these users. Services have limits of their own.\n"
	for _, component := range []string{"kafka", "zookeeper"} {
		text += layout.Default(component).User + " - nofile " + o.OpenFiles + "\n"
	}
	return []machine.File{{Path: limitsPath, Owner: "root", Group: "root", Mode: 0o644, Content: text}}
}

// atBoot returns the unit file and service that configure transparent huge pages on every boot, or nil if the
// setting is Keep. The unit's condition prevents it from failing in containers, where /sys is read-only.
func (o OS) atBoot() ([]machine.File, []machine.Service) {
	o = o.WithDefaults()
	if o.TransparentHugePages == Keep {
		return nil, nil
	}
	text := "[Unit]\nDescription=Transparent huge pages for weir's services\n" +
		"ConditionPathIsReadWrite=" + hugePages + "\n" +
		"Before=weir-zookeeper.service weir-kafka.service\n\n" +
		"[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo " + o.TransparentHugePages + " >" + hugePages + "'\n\n" +
		"[Install]\nWantedBy=multi-user.target\n"
	file := machine.File{Path: machine.UnitDir + "/" + HugePagesUnit, Owner: "root", Group: "root", Mode: 0o644, Content: text}
	return []machine.File{file}, []machine.Service{{Unit: HugePagesUnit, AtBoot: true}}
}
