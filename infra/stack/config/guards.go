package config

// The guards are pointers, so that an omitted key is on, and an explicit false can be stored.

// RequiresConfirmation returns the effective value of requireConfirmation.
func (c Config) RequiresConfirmation() bool {
	return c.RequireConfirmation == nil || *c.RequireConfirmation
}

// Verifies returns the effective value of verify.
func (c Config) Verifies() bool { return c.Verify == nil || *c.Verify }
