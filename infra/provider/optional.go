package provider

// value returns the value that p points to, or the zero value if p is nil.
func value[T any](p *T) T {
	if p == nil {
		var zero T
		return zero
	}
	return *p
}

// valueOr returns the value that p points to, or fallback if p is nil.
func valueOr[T any](p *T, fallback T) T {
	if p == nil {
		return fallback
	}
	return *p
}

// convert applies f to the value that p points to. It returns nil if p is nil.
func convert[T, U any](p *T, f func(T) U) *U {
	if p == nil {
		return nil
	}
	return new(f(*p))
}
