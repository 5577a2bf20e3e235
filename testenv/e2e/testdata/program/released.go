//go:build ignore

package main

import (
	"errors"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
)

// declareTeam replaces team.go in a build with the release's SDK, which has no functions.
func declareTeam(*pulumi.Context) error { return errors.New("this build has no team") }
