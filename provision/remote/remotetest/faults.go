package remotetest

import (
	"bytes"
	"io"
	"sync/atomic"

	"golang.org/x/crypto/ssh"
)

// Fault simulates a misbehaving session and runs in place of the command. It must return when gone is closed,
// which happens when the client closes the session.
type Fault func(channel ssh.Channel, gone <-chan struct{})

// EndlessStdout writes lines to stdout until a write fails.
func EndlessStdout(channel ssh.Channel, _ <-chan struct{}) {
	chunk := bytes.Repeat([]byte("y\n"), 16<<10)
	for {
		if _, err := channel.Write(chunk); err != nil {
			return
		}
	}
}

// EndlessLine writes a single unterminated line to stdout until a write fails.
func EndlessLine(channel ssh.Channel, _ <-chan struct{}) {
	chunk := bytes.Repeat([]byte("y"), 32<<10)
	for {
		if _, err := channel.Write(chunk); err != nil {
			return
		}
	}
}

// HugeStderr writes size bytes followed by "the end" to stderr and exits with status 1.
func HugeStderr(size int) Fault {
	return func(channel ssh.Channel, _ <-chan struct{}) {
		_, _ = channel.Stderr().Write(bytes.Repeat([]byte("x"), size))
		_, _ = channel.Stderr().Write([]byte("\nthe end\n"))
		sendExit(channel, 1)
	}
}

// Hang prints the line "started", and then runs until the client closes the session.
func Hang(channel ssh.Channel, gone <-chan struct{}) {
	_, _ = io.WriteString(channel, "started\n")
	<-gone
}

// NoStatus closes the session without sending an exit status.
func NoStatus(ssh.Channel, <-chan struct{}) {}

// GarbageStatus sends a malformed exit status.
func GarbageStatus(channel ssh.Channel, _ <-chan struct{}) {
	_, _ = channel.SendRequest("exit-status", false, []byte("?"))
}

// ExitStatus exits immediately with code. Values above 255 test the client's robustness.
func ExitStatus(code uint32) Fault {
	return func(channel ssh.Channel, _ <-chan struct{}) { sendExit(channel, code) }
}

// DiscardInput discards all input, adds the number of bytes to count and exits with status 0.
func DiscardInput(count *atomic.Int64) Fault {
	return func(channel ssh.Channel, _ <-chan struct{}) {
		n, _ := io.Copy(io.Discard, channel)
		count.Add(n)
		sendExit(channel, 0)
	}
}
