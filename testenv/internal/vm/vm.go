// Package vm runs a Debian 13 machine in QEMU, for tests that need its own kernel, disks and page cache. It uses KVM if
// that is available, and software emulation otherwise.
//
// The guest has an ext4 root disk, an XFS disk at /data, Java 21, and the user ops with sudo; root cannot log in. Its only
// route is the link to this host. Building the image and creating that link require root, or sudo without a password.
//
// It needs root or sudo without a password, for a tap device and for the image, which it builds once in ~/.cache/weir/vm. To
// repeat one step of the shard vm, such as reboot, power_cut or missing_disk, keep the installed machine in a directory:
//
//	make fixtures SETUP=--vm
//	WEIR_E2E_KEEP=/tmp/weir-vm go test -tags soak -v -timeout 30m -run TestVM_Soak/reboot ./testenv/e2e
package vm

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"weir/provision/remote"
	"weir/testenv/child"
)

// Address is the guest's address. The link is fixed, so a host runs one guest at a time.
const Address = "172.30.29.11"

const (
	hostAddress = "172.30.29.1/24"
	tapDevice   = "vm-weir"
	dataDevice  = "virtio-blk-pci,drive=data"

	// bootTimeout bounds the time until SSH works, which is up to three minutes under emulation on a busy host.
	bootTimeout = 8 * time.Minute
	bootPoll    = 2 * time.Second
	// missingDiskTimeout is how long systemd waits for a disk that is not attached. It also applies when the disk is mounted later.
	missingDiskTimeout = 20 * time.Second
)

// Guest is a virtual machine whose disks and keys are in one directory.
type Guest struct {
	// Host holds the settings to log in as the user ops.
	Host remote.Host

	dir, image string
	// qemu is nil while the power is off. exited is closed when it has exited.
	qemu    *exec.Cmd
	monitor io.Writer
	exited  chan struct{}
}

// New returns the guest in dir with its power off, and creates it unless dir already holds one. The caller must call Close.
func New(ctx context.Context, dir string) (*Guest, error) {
	image, err := ensureImage(ctx)
	if err != nil {
		return nil, err
	}
	g := &Guest{dir: dir, image: image}
	if _, err := os.Stat(g.path("root.qcow2")); err != nil {
		if err := g.create(ctx); err != nil {
			return nil, err
		}
	}
	hostKey, err := os.ReadFile(g.path("host_key.pub"))
	if err != nil {
		return nil, err
	}
	g.Host = remote.Host{Name: "vm", Address: Address, User: "ops", PrivateKeyFile: g.path("client_key"), HostKey: strings.TrimSpace(string(hostKey))}
	return g, createLink(ctx)
}

func (g *Guest) path(name string) string { return filepath.Join(g.dir, name) }

// create writes the keys and disks. The root disk is last, because it marks the guest as complete.
func (g *Guest) create(ctx context.Context) error {
	for _, command := range [][]string{
		{"mkdir", "-p", g.dir},
		{"rm", "-f", g.path("host_key"), g.path("client_key"), g.path("data.img")},
		{"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", g.path("host_key")},
		{"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", g.path("client_key")},
		{"/usr/sbin/mkfs.xfs", "-q", "-L", "data", "-d", "file,size=8g,name=" + g.path("data.img")},
		{"qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", filepath.Join(g.image, "root.img"), g.path("root.qcow2")},
	} {
		if err := run(ctx, command...); err != nil {
			return err
		}
	}
	return nil
}

// createLink creates the tap device, or reuses the one of a killed run.
func createLink(ctx context.Context) error {
	if _, err := net.InterfaceByName(tapDevice); err != nil {
		if err := runAsRoot(ctx, "ip", "tuntap", "add", tapDevice, "mode", "tap", "user", strconv.Itoa(os.Geteuid())); err != nil {
			return err
		}
	}
	if err := runAsRoot(ctx, "ip", "address", "replace", hostAddress, "dev", tapDevice); err != nil {
		return err
	}
	return runAsRoot(ctx, "ip", "link", "set", tapDevice, "up")
}

// Close cuts the power and removes the link. It keeps the directory.
func (g *Guest) Close(ctx context.Context) error {
	g.CutPower()
	return runAsRoot(ctx, "ip", "link", "delete", tapDevice)
}

// Boot switches the power on, and returns when the user ops can run commands.
func (g *Guest) Boot(ctx context.Context) error {
	// Under emulation on a busy host, udev needs longer than systemd's default of 90 s.
	return g.boot(ctx, bootTimeout, "-device", dataDevice)
}

// BootWithoutDataDisk is like Boot, but the data disk is missing until AttachDataDisk is called.
func (g *Guest) BootWithoutDataDisk(ctx context.Context) error {
	return g.boot(ctx, missingDiskTimeout)
}

// AttachDataDisk plugs the data disk into the running guest. It does not wait until the guest has noticed.
func (g *Guest) AttachDataDisk() error {
	_, err := fmt.Fprintln(g.monitor, "device_add", dataDevice)
	return err
}

// CutPower kills QEMU, so the guest loses everything that it has not written to its disks.
func (g *Guest) CutPower() {
	if g.qemu != nil {
		_ = g.qemu.Process.Kill() // it may have exited already
		<-g.exited
		g.qemu = nil
	}
}

// boot starts QEMU with additional devices. systemd waits up to deviceTimeout for the data disk.
func (g *Guest) boot(ctx context.Context, deviceTimeout time.Duration, devices ...string) error {
	if g.qemu != nil {
		return errors.New("the guest is already running")
	}
	arguments, err := g.arguments(deviceTimeout)
	if err != nil {
		return err
	}
	log, err := os.Create(g.path("qemu.log"))
	if err != nil {
		return err
	}
	defer log.Close()
	qemu, exited := exec.Command("qemu-system-x86_64", append(arguments, devices...)...), make(chan struct{})
	qemu.Stderr, qemu.SysProcAttr = log, child.Bound(syscall.SysProcAttr{})
	if g.monitor, err = qemu.StdinPipe(); err != nil {
		return err
	}
	if err := qemu.Start(); err != nil {
		return err
	}
	go func() {
		_ = qemu.Wait() // its log has the cause
		close(exited)
	}()
	g.qemu, g.exited = qemu, exited
	return g.awaitLogin(ctx)
}

func (g *Guest) arguments(deviceTimeout time.Duration) ([]string, error) {
	kernel := "root=/dev/vda rw console=ttyS0 net.ifnames=0 ip=" + Address + ":::255.255.255.0::eth0:off" +
		" quiet mitigations=off cryptomgr.notests fsck.mode=skip systemd.ssh_auto=no" + // these save CPU time
		fmt.Sprintf(" systemd.default_device_timeout_sec=%.0f", deviceTimeout.Seconds())
	for _, credential := range [][2]string{{"host_key", "host_key"}, {"authorized_keys", "client_key.pub"}} {
		key, err := os.ReadFile(g.path(credential[1]))
		if err != nil {
			return nil, err
		}
		kernel += " systemd.set_credential_binary=vm." + credential[0] + ":" + base64.StdEncoding.EncodeToString(key)
	}
	return []string{
		// AVX and a second CPU are expensive to emulate. Linux 6.12 crashes on a CPU that has AES-NI without PCLMULQDQ.
		"-accel", accelerator(), "-cpu", "qemu64,-svm,+ssse3,+sse4.1,+sse4.2,+popcnt,+aes,+pclmulqdq", "-m", "2048",
		"-nodefaults", "-display", "none", "-monitor", "stdio", "-serial", "file:" + g.path("console.log"),
		"-kernel", filepath.Join(g.image, "vmlinuz"), "-initrd", filepath.Join(g.image, "initrd"), "-append", kernel,
		"-drive", "if=none,id=root,format=qcow2,file=" + g.path("root.qcow2"), "-device", "virtio-blk-pci,drive=root",
		"-drive", "if=none,id=data,format=raw,file=" + g.path("data.img"),
		"-netdev", "tap,id=link,script=no,downscript=no,ifname=" + tapDevice, "-device", "virtio-net-pci,netdev=link,romfile=",
		"-device", "virtio-rng-pci",
	}, nil
}

// hardwareVirtualization matches the CPU flags of Intel VT-x and AMD-V.
var hardwareVirtualization = regexp.MustCompile(`(?m)^flags\s*:.* (vmx|svm)\b`)

// accelerator selects KVM only if the CPU supports it. Some sandboxes have a /dev/kvm without that support, which offers a guest
// not even SSE3.
func accelerator() string {
	const readWrite = 6                    // R_OK | W_OK
	cpu, _ := os.ReadFile("/proc/cpuinfo") // if it is unreadable, emulation still works
	if hardwareVirtualization.Match(cpu) && syscall.Access("/dev/kvm", readWrite) == nil {
		return "kvm"
	}
	return "tcg"
}

func (g *Guest) awaitLogin(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	for {
		_, err := g.Run(ctx, "true")
		if err == nil {
			return nil
		}
		select {
		case <-g.exited:
			return fmt.Errorf("QEMU exited:\n%s", g.Logs())
		case <-ctx.Done():
			return fmt.Errorf("no SSH login within %s: %w\n%s", bootTimeout, err, g.Logs())
		case <-time.After(bootPoll):
		}
	}
}

// Run runs a shell script as root until a command fails, and returns its output.
func (g *Guest) Run(ctx context.Context, script string) (string, error) {
	client, err := remote.Dial(ctx, g.Host)
	if err != nil {
		return "", err
	}
	defer client.Close()
	result, err := client.Run(ctx, remote.Script{Step: "test", Text: "set -e\n" + script, Root: true})
	return string(result.Stdout), err
}

// Logs returns the end of QEMU's messages and of the guest's console since the last Boot.
func (g *Guest) Logs() string {
	qemu, _ := os.ReadFile(g.path("qemu.log")) // best effort
	console, _ := os.ReadFile(g.path("console.log"))
	return lastLines(qemu) + "\n" + lastLines(console)
}
