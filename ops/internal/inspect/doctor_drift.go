package inspect

import (
	"context"
	"fmt"
	"strings"

	"weir/ops/internal/inspect/doctor"
	"weir/ops/internal/up/drift"
)

// maxChangedLines is the number of lines up to which a file's difference fits in a finding.
const maxChangedLines = 4

// changedFiles returns the files that ops drift would list.
func (a commands) changedFiles(ctx context.Context) (all []doctor.ChangedFile, err error) {
	s, err := a.Open(ctx)
	if err != nil {
		return nil, err
	}
	resources, err := s.Inspect(ctx, nil)
	if err != nil {
		return nil, err
	}
	found, err := drift.New(s.Name, resources)
	for _, m := range found.Machines {
		for _, d := range m.Differences {
			if d.Kind == "file" {
				all = append(all, doctor.ChangedFile{
					Machine: m.Name, Component: d.Component, Path: d.Target, Difference: describeChange(d),
				})
			}
		}
	}
	return all, err
}

func describeChange(d drift.Difference) string {
	var added, removed []string
	for line := range strings.Lines(d.Diff) {
		text := strings.TrimSpace(line[1:])
		switch line[0] {
		case '+':
			added = append(added, text)
		case '-':
			removed = append(removed, text)
		}
	}
	switch {
	case d.Diff == "":
		return "differs: " + d.Found + " instead of " + d.Expected
	case len(added)+len(removed) > maxChangedLines:
		return "has been edited"
	case len(added) == 0:
		return fmt.Sprintf("lacks %.80q", strings.Join(removed, "; "))
	case len(removed) == 0:
		return fmt.Sprintf("also has %.80q", strings.Join(added, "; "))
	}
	return fmt.Sprintf("has %.80q instead of %.80q", strings.Join(added, "; "), strings.Join(removed, "; "))
}
