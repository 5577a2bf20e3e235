package keeper

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"sync"
	"syscall"
)

// Process is a running keeper, which limits the duration of each action. It is safe for concurrent use.
type Process struct {
	cmd    *exec.Cmd
	stderr bytes.Buffer
	say    func(string)
	// wait and close run once.
	wait, close func() error
	// mu is held from a request until its response.
	mu        sync.Mutex
	requests  io.WriteCloser
	responses *json.Decoder
}

// Start runs the program ops as a keeper, and waits for its cluster. Canceling ctx interrupts only the start.
func Start(ctx context.Context, ops string, o Options, flags ...string) (*Process, Cluster, error) {
	if err := disableTestCache(); err != nil {
		return nil, Cluster{}, err
	}
	p := &Process{cmd: exec.Command(ops, append([]string{"test", "--" + Flag}, flags...)...), say: o.Say}
	if err := p.launch(); err != nil {
		return nil, Cluster{}, err
	}
	p.send(Request{Options: o})
	stop := context.AfterFunc(ctx, func() { p.send(Request{Action: Close}) })
	started, err := p.receive()
	if !stop() {
		err = fmt.Errorf("interrupted while the test cluster was starting: %w", context.Cause(ctx))
	}
	if err != nil {
		_ = p.wait() // the keeper removes what it has created
		return nil, Cluster{}, err
	}
	return p, started.Cluster, nil
}

func (p *Process) launch() (err error) {
	p.cmd.Args[0], p.cmd.Stderr, p.cmd.SysProcAttr = "ops", &p.stderr, &syscall.SysProcAttr{Setsid: true}
	if p.requests, err = p.cmd.StdinPipe(); err != nil {
		return err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	p.responses = json.NewDecoder(out)
	p.wait = sync.OnceValue(func() error {
		_ = p.requests.Close()
		return p.cmd.Wait()
	})
	p.close = sync.OnceValue(func() error {
		_, err := p.call(context.Background(), Request{Action: Close})
		_ = p.wait() // the response has the result
		return err
	})
	return p.cmd.Start()
}

// send ignores an error, because receive reports why the keeper has exited.
func (p *Process) send(r Request) { _ = json.NewEncoder(p.requests).Encode(r) }

func (p *Process) receive() (Response, error) {
	for {
		var r Response
		switch err := p.responses.Decode(&r); {
		case err != nil:
			if err := p.wait(); err != nil {
				return r, fmt.Errorf("%s failed, or is older than this program: %w\n%s", p.cmd.Path, err, bytes.TrimSpace(p.stderr.Bytes()))
			}
			return r, errors.New("the test cluster has been removed")
		case r.Error != "":
			return r, errors.New(r.Error)
		case r.Note == "":
			return r, nil
		case p.say != nil:
			p.say(r.Note)
		}
	}
}

// call returns when ctx is done, but the keeper still completes the request.
func (p *Process) call(ctx context.Context, request Request) (Response, error) {
	if ctx.Err() != nil {
		return Response{}, context.Cause(ctx)
	}
	var response Response
	done := make(chan error, 1)
	go func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.send(request)
		var err error
		response, err = p.receive()
		done <- err
	}()
	select {
	case err := <-done:
		return response, err
	case <-ctx.Done():
		return Response{}, context.Cause(ctx)
	}
}

// Fault injects a fault into a machine.
func (p *Process) Fault(ctx context.Context, fault, machine string) error {
	_, err := p.call(ctx, Request{Action: Fault, Fault: fault, Machine: machine})
	return err
}

// CreateTopic creates a topic, and waits for its leaders.
func (p *Process) CreateTopic(ctx context.Context, t Topic) error {
	_, err := p.call(ctx, Request{Action: Create, Topic: &t})
	return err
}

// Logs returns up to the given number of each broker's latest log lines.
func (p *Process) Logs(ctx context.Context, lines int) (string, error) {
	r, err := p.call(ctx, Request{Action: Logs, Lines: lines})
	return r.Report, err
}

// Supervise names the process to kill if the caller exits without Close, or none if pid is 0.
func (p *Process) Supervise(pid int) {
	_, _ = p.call(context.Background(), Request{Action: Supervise, PID: pid}) // Close reports a keeper that has exited
}

// Report returns the lines for [Logs] or [Denials], or the reason why they are unavailable.
func (p *Process) Report(ctx context.Context, action string) string {
	r, err := p.call(ctx, Request{Action: action})
	if err != nil {
		return fmt.Sprintf("cannot read the test cluster's %s: %v\n", action, err)
	}
	return r.Report
}

// Close removes the cluster unless it is reusable, and waits for the keeper to exit.
func (p *Process) Close() error { return p.close() }
