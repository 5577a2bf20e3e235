package table

// Group puts together what is the same, in the order in which each was met first: what
// holds for several machines is then said once, with all of them named.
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
