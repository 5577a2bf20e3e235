package remotetest

import (
	"strings"

	"weir/provision/remote"
)

// Any matches every script.
func Any() Matcher { return func(remote.Script) bool { return true } }

// Step matches scripts with the given step name.
func Step(name string) Matcher {
	return func(s remote.Script) bool { return s.Step == name }
}

// Contains matches scripts whose text contains all of parts.
func Contains(parts ...string) Matcher {
	return func(s remote.Script) bool {
		for _, part := range parts {
			if !strings.Contains(s.Text, part) {
				return false
			}
		}
		return true
	}
}

// Stdout returns an Answer that prints text and exits with status 0.
func Stdout(text string) Responder {
	return func(remote.Script, []byte) (remote.Result, error) {
		return remote.Result{Stdout: []byte(text)}, nil
	}
}

// Exit returns an Answer that prints stderr and exits with the given nonzero code.
func Exit(code int, stderr string) Responder {
	return func(remote.Script, []byte) (remote.Result, error) {
		return remote.Result{}, &remote.CommandError{ExitCode: code, Stderr: stderr}
	}
}

// Unreachable returns an Answer that fails with a connection error caused by err.
func Unreachable(err error) Responder {
	return func(remote.Script, []byte) (remote.Result, error) {
		return remote.Result{}, &remote.ConnectError{Address: "192.0.2.1:22", Err: &remote.UnreachableError{Err: err}}
	}
}

// Then returns an Answer that uses each of answers in turn and then repeats the last one.
func Then(answers ...Responder) Responder {
	turn := make(chan int, 1)
	turn <- 0
	return func(s remote.Script, stdin []byte) (remote.Result, error) {
		n := <-turn
		turn <- min(n+1, len(answers)-1)
		return answers[n](s, stdin)
	}
}
