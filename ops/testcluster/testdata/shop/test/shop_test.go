package shop

import (
	"testing"

	"weir/ops/testcluster"
)

func TestOwn(t *testing.T) { testcluster.New(t, testcluster.Options{}) }
