package h264

import "math/bits"

// writer writes the content of a NAL unit.
type writer struct {
	data    []byte
	pending uint64 // its low n bits are not in data yet
	n       int
}

// put writes v as a number of size bits.
func (w *writer) put(v, size int) {
	w.pending, w.n = w.pending<<size|uint64(v), w.n+size
	for ; w.n >= 8; w.n -= 8 {
		w.data = append(w.data, byte(w.pending>>(w.n-8)))
	}
}

// unsigned writes each value as an Exp-Golomb code.
func (w *writer) unsigned(values ...int) {
	for _, v := range values {
		w.put(v+1, 2*bits.Len(uint(v+1))-1)
	}
}

func (w *writer) signed(v int) { w.unsigned(max(2*v-1, -2*v)) }

// code writes an entry of a table.
func (w *writer) code(c uint32) {
	size := bits.Len32(c) - 1
	w.put(int(c&^(1<<size)), size)
}

// unit ends the content, and returns it as a NAL unit, in which no bytes may look like a start code.
func (w *writer) unit(header byte) []byte {
	w.put(1, 1)
	w.put(0, -w.n&7)
	unit, zeros := append(make([]byte, 0, len(w.data)+8), header), 0
	for _, b := range w.data {
		if zeros == 2 && b <= 3 {
			unit, zeros = append(unit, 3), 0
		}
		if unit, zeros = append(unit, b), zeros+1; b != 0 {
			zeros = 0
		}
	}
	return unit
}

// chromaDC is the nC of the DC coefficients of chroma.
const chromaDC = -1

// residual writes the coefficients of a block with CAVLC (9.2), and returns how many are not zero.
// nC is that number in the neighbouring blocks.
func (w *writer) residual(coefficients []int, nC int) (total int) {
	var levels, positions [16]int // last first
	for i := len(coefficients) - 1; i >= 0; i-- {
		if c := coefficients[i]; c != 0 {
			levels[total], positions[total] = c, i
			total++
		}
	}
	ones := 0
	for ones < 3 && abs(levels[ones]) == 1 {
		ones++
	}
	switch {
	case nC == chromaDC:
		w.code(chromaDCTokens[total][ones])
	case nC < 8:
		w.code(coeffTokens[min(nC/2, 2)][total][ones])
	case total == 0:
		w.put(3, 6)
	default:
		w.put((total-1)<<2|ones, 6)
	}
	if total == 0 {
		return 0
	}
	w.levels(levels[:total], ones)
	zeros := positions[0] + 1 - total
	switch {
	case total == len(coefficients):
	case nC == chromaDC:
		w.code(chromaDCZeros[total-1][zeros])
	default:
		w.code(totalZeros[total-1][zeros])
	}
	for i := 1; i < total && zeros > 0; i++ {
		run := positions[i-1] - positions[i] - 1
		w.code(runsBefore[min(zeros, 7)-1][run])
		zeros -= run
	}
	return total
}

// levels writes the values of coefficients, which begin with some that are 1 or -1.
func (w *writer) levels(levels []int, ones int) {
	for _, level := range levels[:ones] {
		w.put((1-level)/2, 1)
	}
	suffix := 0 // its length in bits
	if len(levels) > 10 && ones < 3 {
		suffix = 1
	}
	for i, level := range levels[ones:] {
		code := max(2*level-2, -2*level-1)
		if i == 0 && ones < 3 { // it cannot be 1 or -1
			code -= 2
		}
		switch escape := max(15<<suffix, 30); {
		case code >= escape:
			w.put(1, 16)
			w.put(code-escape, 12)
		case suffix == 0 && code >= 14:
			w.put(1, 15)
			w.put(code-14, 4)
		default:
			w.put(1, code>>suffix+1)
			w.put(code&(1<<suffix-1), suffix)
		}
		if suffix = max(suffix, 1); abs(level) > 3<<(suffix-1) && suffix < 6 {
			suffix++
		}
	}
}

func abs(v int) int { return max(v, -v) }
