package brokertest

import (
	"fmt"

	"github.com/rcrowley/go-metrics"

	"weir/provision/remote/remotetest"
)

// The first of sarama's meters starts a goroutine that never ends, so it must not be created in a synctest bubble.
var _ = metrics.NewMeter()

// The address of the listener that InMemory returns.
const (
	Host = "broker.invalid"
	Port = 9092
)

// InMemory returns a listener for a fake broker in a synctest bubble.
//
// The bubble's clock stands still while a goroutine waits for a mutex, and sarama holds one while it waits for a
// response. The broker must therefore not delay ApiVersions, or a request on a connection that goroutines share.
func InMemory() *remotetest.Listener { return remotetest.NewListener(fmt.Sprintf("%s:%d", Host, Port)) }
