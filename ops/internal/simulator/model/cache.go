package model

import "sync"

// maxCached bounds a cache, because every scenario that issues certificates has new keys.
const maxCached = 10_000

// cache holds the results of a pure function, for all worlds.
type cache[K comparable, V any] struct {
	mu     sync.Mutex
	values map[K]V
}

func newCache[K comparable, V any]() *cache[K, V] { return &cache[K, V]{values: map[K]V{}} }

func (c *cache[K, V]) get(key K, compute func() V) V {
	c.mu.Lock()
	defer c.mu.Unlock()
	value, known := c.values[key]
	if !known {
		if len(c.values) == maxCached {
			clear(c.values)
		}
		value = compute()
		c.values[key] = value
	}
	return value
}
