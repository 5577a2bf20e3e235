package problem

import "math"

// Rounded returns a warning if a number is too large for a float64 to hold every integer, and otherwise "".
func Rounded(n float64) string {
	if math.Abs(n) < 1<<53 {
		return ""
	}
	return "may have been rounded, because Pulumi passes numbers as floating-point values; quote it"
}
