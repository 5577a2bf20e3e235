package group

import (
	"context"
	"fmt"

	"weir/ops/internal/connection"
)

// DescribeLag describes the named groups, or all groups if names is empty. problems lists the details that
// could not be fetched. It returns an error if a named group does not exist.
func DescribeLag(ctx context.Context, s *connection.Session, names []string) (all []Description, problems []string, err error) {
	named := len(names) > 0
	if !named {
		list, err := ListAll(ctx, s)
		if err != nil {
			return nil, nil, err
		}
		problems = list.Problems
		for _, g := range list.Groups {
			names = append(names, g.Name)
		}
	}
	type outcome struct {
		d   Description
		err error
	}
	outcomes := make([]chan outcome, len(names))
	slots := make(chan struct{}, maxConcurrent)
	for i, name := range names {
		outcomes[i] = make(chan outcome, 1)
		go func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			d, err := Describe(ctx, s, name)
			outcomes[i] <- outcome{d, err}
		}()
	}
	all = []Description{}
	for i, name := range names {
		o := <-outcomes[i]
		switch {
		case o.err == nil:
			all = append(all, o.d)
			problems = append(problems, o.d.Problems...)
		case named:
			return nil, nil, o.err
		default:
			problems = append(problems, fmt.Sprintf("group %s: %v", name, o.err))
		}
	}
	return all, problems, nil
}

// maxConcurrent limits how many groups are described concurrently, because each needs connections to several
// brokers.
const maxConcurrent = 8
