package example

import (
	"context"
	"fmt"
	"log"
	"testing"

	"weir/ops/testcluster"
)

func TestMain(m *testing.M) {
	c, err := testcluster.Start(context.Background(), testcluster.Options{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("cluster=%s\n", c.Name)
	m.Run()
	c.Close()
}

func TestPanics(t *testing.T) { panic("an ordinary bug") }
