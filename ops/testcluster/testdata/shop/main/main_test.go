package shop

import (
	"context"
	"testing"

	"weir/ops/testcluster"
)

func TestMain(m *testing.M) {
	cluster, err := testcluster.Start(context.Background(), testcluster.Options{})
	if err != nil {
		panic(err)
	}
	defer cluster.Close()
	m.Run()
}

func TestShared(*testing.T) {}
