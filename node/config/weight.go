package config

import (
	"cmp"
	"math"
	"strconv"
)

// AutoWeight is the value of Config.Weight for --weight auto.
const AutoWeight = math.MaxUint32

const auto = "auto"

// WeightOfDisk returns the weight for a file system: its size in GiB. It keeps the current weight if that
// is within a tenth, because each change moves data, and ZFS and others report a size that varies.
func WeightOfDisk(bytes uint64, current uint32) uint32 {
	if bytes == 0 { // unknown
		return cmp.Or(current, 100)
	}
	size := min(max(float64(bytes)/(1<<30), 1), MaxWeight)
	if math.Abs(size-float64(current)) < size/10 {
		return current
	}
	return uint32(math.Round(size))
}

func parseWeight(word string) (uint64, error) {
	if word == auto {
		return AutoWeight, nil
	}
	return strconv.ParseUint(word, 10, 31)
}
