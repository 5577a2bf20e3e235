package host

import "weir/provision/machine"

// needrestartExclusion returns the file that stops needrestart from restarting weir's services after a package upgrade,
// which it does on all machines concurrently and without any gate. Ubuntu 24.04 enables that by default. Every machine gets
// the file, because needrestart can be installed later, such as by a distribution upgrade.
func needrestartExclusion() machine.File {
	return machine.File{
		Path: "/etc/needrestart/conf.d/weir.conf", Owner: "root", Group: "root", Mode: 0o644, ReadBy: "/usr/sbin/needrestart",
		Content: "# Written by weir. Restart its services with ops roll, which restarts one at a time.\n$nrconf{override_rc}->{qr(^weir-)} = 0;\n",
	}
}
