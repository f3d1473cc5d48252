package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"time"

	"grapevine/testnet/internal/bench"
)

func zonesFlags(f *flag.FlagSet, o *options) {
	z := &o.zones
	z.Sizes = []int{3, 6}
	f.Func("n", "numbers of `nodes`, which are spread over three zones (default 3,6)", func(list string) (err error) {
		z.Sizes, err = parseSizes(list, maxSimulated)
		return err
	})
	f.DurationVar(&z.RoundTrip, "round-trip", 100*time.Millisecond, "the `time` of a round trip between zones")
	f.IntVar(&z.Accounts, "accounts", 25, "accounts; each sends every kind of request once")
	f.DurationVar(&z.Pause, "pause", 170*time.Millisecond, "the `time` between the starts of two requests in the cluster")
}

func runZones(ctx context.Context, o *options) error {
	z := o.zones
	switch {
	case z.RoundTrip < 10*time.Millisecond:
		return errors.New("-round-trip must be at least 10ms")
	case z.Accounts < bench.MinZoneAccounts:
		return fmt.Errorf("-accounts must be at least %d", bench.MinZoneAccounts)
	case z.Pause < 0:
		return errors.New("-pause must not be negative")
	}
	fmt.Fprintf(o.stdout, "Round trips of %s between three zones that an app waits for (median and maximum):\n", z.RoundTrip)
	return inVirtualTime(ctx, o, "TestZonesTable", bench.ZonesVariable, z)
}
