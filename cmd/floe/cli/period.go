package cli

import (
	"fmt"
	"math"
	"strconv"
	"time"
)

const day = 24 * time.Hour

// ParsePeriod parses a length of time such as 30d, 2w, 1y or 12h.
func ParsePeriod(text string) (time.Duration, error) {
	units := map[string]time.Duration{"d": day, "w": 7 * day, "y": 365 * day}
	if i := len(text) - 1; i > 0 && units[text[i:]] > 0 {
		unit := units[text[i:]]
		if n, err := strconv.ParseInt(text[:i], 10, 64); err == nil && n >= 0 && n <= int64(math.MaxInt64/unit) {
			return time.Duration(n) * unit, nil
		}
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		return 0, WrongUsage(fmt.Errorf("%q is no period", text), "such as 30d, 12h or 1y")
	}
	return d, nil
}

// FormatPeriod returns a length of time as [ParsePeriod] reads it.
func FormatPeriod(d time.Duration) string {
	if d > 0 && d%day == 0 {
		return fmt.Sprintf("%dd", d/day)
	}
	return d.String()
}

// ParseRetention parses for how long a bucket keeps earlier versions: a period, or "forever" for -1.
func ParseRetention(text string) (time.Duration, error) {
	if text == "forever" {
		return -1, nil
	}
	keep, err := ParsePeriod(text)
	if err != nil || keep < 0 {
		return 0, WrongUsage(fmt.Errorf("%q is no time to keep earlier versions for", text), "such as 30d, 12h, 0s or forever")
	}
	return keep, nil
}
