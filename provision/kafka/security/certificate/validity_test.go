package certificate

import (
	"testing"
	"time"
)

func TestValidity_ThresholdsScale(t *testing.T) {
	issued := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		name                    string
		period                  time.Duration
		renewal, overdue, alert time.Duration
	}{
		{"six minutes", 6 * time.Minute, 2 * time.Minute, time.Minute, time.Minute},
		{"Vault's default of 32 days", 32 * day, 256 * time.Hour, 128 * time.Hour, 128 * time.Hour},
		{"five years", 5 * year, year, 60 * day, 21 * day},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := Validity{issued, issued.Add(c.period)}
			for threshold, lead := range map[Threshold]time.Duration{RenewalThreshold(): c.renewal, OverdueThreshold(): c.overdue, AlertThreshold(): c.alert} {
				at := v.NotAfter.Add(-lead)
				if v.Reached(threshold, at.Add(-time.Second)) || !v.Reached(threshold, at) || !v.Reached(threshold, v.NotAfter.Add(day)) {
					t.Errorf("%+v: lead time is %s, want %s", threshold, v.LeadTime(threshold), lead)
				}
			}
		})
	}
}
