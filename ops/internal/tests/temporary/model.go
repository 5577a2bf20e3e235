package temporary

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"

	"weir/infra/stack/config"
	"weir/infra/stack/include"
	"weir/infra/stack/parse"
	"weir/infra/stack/stackfile"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/tests/keeper"
	"weir/provision/kafka"
	"weir/provision/message/hint"
	"weir/provision/problem"
)

// model is the declaration that a test cluster copies. It is parsed offline, so no secret is resolved and no command runs.
type model struct {
	config.Config
	// name is for messages, and files lists the paths that were read.
	name  string
	files []string
	// partial is true if only topics and users are declared.
	partial bool
	// differences holds the ways in which the copy differs, each with the topics or users that it affects.
	differences map[string][]string
}

// readModel returns nil if the options name no file.
func readModel(ctx context.Context, o keeper.Options) (*model, error) {
	switch {
	case o.Like != "" && len(o.Include) > 0:
		return nil, errors.New("--like and --include cannot be combined, because a stack lists its own included files")
	case o.Like != "":
		return readStack(ctx, o.Like)
	case len(o.Include) > 0:
		return readTeamFiles(o.Include)
	}
	return nil, nil
}

// readStack accepts a stack's name, or the path of its file.
func readStack(ctx context.Context, like string) (*model, error) {
	file, name := like, strings.TrimPrefix(strings.TrimSuffix(filepath.Base(like), filepath.Ext(like)), "Pulumi.")
	if ext := filepath.Ext(like); ext != ".yaml" && ext != ".yml" {
		p, err := drive.Find(app.ProjectDir())
		if err != nil { // an application's repository may have only the stack file
			p.Root = "."
		}
		if m, err := readClusterResource(ctx, p, like); m != nil || err != nil {
			return m, err
		}
		file, name = p.StackFile(like), like
	}
	text, err := stackfile.Read(file)
	if err != nil {
		return nil, hint.Wrap(fmt.Errorf("cannot read stack %s: %w", name, err), "pass the NAME of a file Pulumi.NAME.yaml in this project, or its path")
	}
	if _, declared, err := stackfile.WithoutCluster(text); !declared && err == nil {
		return nil, hint.Wrap(fmt.Errorf("%s declares no cluster", file),
			"for a team's file, use --include; for a Pulumi program, run pulumi up, and pass the stack's name")
	}
	m := &model{name: "stack " + name, files: []string{file}}
	src := config.Source{Stack: name, Root: filepath.Dir(file), Home: "~", Offline: true}
	if m.Config, err = parse.File(src, text); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	} else if m.Kafka == nil {
		return nil, fmt.Errorf("%s has no kafka section", file)
	}
	for _, included := range m.Included {
		m.files = append(m.files, filepath.Join(filepath.Dir(file), included.Name))
	}
	return m, nil
}

// readClusterResource returns the last applied inputs of a stack's Cluster resource, or else of its topics and users.
// It returns nil if the stack has no such resource, or if its file declares a cluster.
func readClusterResource(ctx context.Context, p drive.Project, name string) (*model, error) {
	text, _ := p.ReadStackFile(name) // a program's stack needs no file
	if _, declared, _ := stackfile.WithoutCluster(text); declared || !p.HasOwnProgram() {
		return nil, nil
	}
	s, err := drive.New(p, name, nil, func(string) {})
	if err != nil {
		return nil, err
	}
	component, err := s.State().Component("")
	if err != nil {
		return nil, hint.Wrap(fmt.Errorf("stack %s has several clusters", name),
			"move one cluster's topics and users to a team file, and use --include")
	}
	if component == nil {
		return readApplication(name, s.Store.StateFile(), s.State())
	}
	config, err := s.ComponentConfig(ctx, config.Source{Stack: name, Root: p.Root, Home: "~", Offline: true})
	if err != nil {
		return nil, err
	}
	if config.Kafka == nil {
		return nil, fmt.Errorf("cluster %s has no kafka section", component.Name())
	}
	return &model{Config: config, name: "stack " + name, files: []string{s.Store.StateFile()}}, nil
}

// readTeamFiles parses the files as part of a stack that supports everything that they can declare.
func readTeamFiles(files []string) (*model, error) {
	const provider = "https://login.invalid"
	host := declaration{brokers: maxBrokers, Config: config.Config{Connect: &config.Connect{}, Kafka: &config.Kafka{
		Version: kafka.Newest, Mode: string(kafka.KRaft), TLS: &config.TLS{},
		Security: &config.Security{OAuth: &config.OAuth{Issuer: provider, JWKSURL: provider + "/keys", Audience: "kafka"}},
	}}}
	text, err := host.file(slot{subnet: netip.MustParsePrefix("10.0.0.0/24")})
	paths := map[string]string{}
	for _, file := range files {
		name, _ := include.CleanName(file)
		name = cmp.Or(name, strings.TrimLeft(filepath.Clean(file), "./")) // a stack cannot include a file outside its project
		if paths[name] = file; err == nil {
			text, err = stackfile.WithInclude(text, name)
		}
	}
	if err != nil {
		return nil, err
	}
	m := &model{name: strings.Join(files, " and "), files: files, partial: true}
	m.Config, err = parse.File(config.Source{Stack: "test", Offline: true, ReadIncluded: func(name string) ([]byte, error) {
		path, err := filepath.EvalSymlinks(paths[name])
		if err != nil {
			return nil, err
		}
		return include.Dir(filepath.Dir(path))(filepath.Base(path))
	}}, text)
	if invalid, is := errors.AsType[*problem.Error](err); is {
		for i, p := range invalid.Problems {
			if p.File == "" { // the user cannot see that stack file
				invalid.Problems[i] = problem.Problem{Path: "--include", Message: p.Message}
			}
		}
	}
	return m, err
}
