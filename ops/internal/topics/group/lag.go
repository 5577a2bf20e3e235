package group

import (
	"context"
	"fmt"

	"weir/ops/internal/connection"
	"weir/provision/parallel"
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
	slots := make(chan struct{}, maxConcurrent)
	found, errs := parallel.Try(names, func(name string) (Description, error) {
		slots <- struct{}{}
		defer func() { <-slots }()
		return Describe(ctx, s, name)
	})
	all = []Description{}
	for i, name := range names {
		switch {
		case errs[i] == nil:
			all = append(all, found[i])
			problems = append(problems, found[i].Problems...)
		case named:
			return nil, nil, errs[i]
		default:
			problems = append(problems, fmt.Sprintf("group %s: %v", name, errs[i]))
		}
	}
	return all, problems, nil
}

// maxConcurrent limits how many groups are described concurrently, because each needs connections to several
// brokers.
const maxConcurrent = 8
