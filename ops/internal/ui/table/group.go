package table

// Group groups the elements of all by key, in order of first appearance. Callers use it to print a message once
// for several machines.
func Group[T any](all []T, keyOf func(T) string) [][]T {
	var groups [][]T
	at := map[string]int{}
	for _, one := range all {
		key := keyOf(one)
		i, known := at[key]
		if !known {
			i = len(groups)
			at[key], groups = i, append(groups, nil)
		}
		groups[i] = append(groups[i], one)
	}
	return groups
}
