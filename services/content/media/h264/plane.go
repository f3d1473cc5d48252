package h264

// block is 4 × 4 samples or coefficients, row by row.
type block [16]int

// plane is one component of the video: luma, Cb or Cr.
type plane struct {
	stride int
	source []byte // of the frame that is being encoded
	// decoded is what a decoder shows: this frame up to the current block, and the previous one
	// after it. A block's prediction is put here, and its residual is then added.
	decoded []byte
	counts  []uint8 // of the coefficients that were written for each block of this frame
}

func newPlane(width, height int) plane {
	size := width * height
	return plane{stride: width, source: make([]byte, size), decoded: make([]byte, size), counts: make([]uint8, size/16)}
}

// at returns the index of sample i of the block at x, y.
func (p *plane) at(x, y, i int) int { return (y+i>>2)*p.stride + x + i&3 }

// predict fills the block at x, y with the mean of four samples in the row top and four in the column
// left. Either is left out if it is negative.
func (p *plane) predict(x, y, top, left int) {
	sum, n, mean := 0, 0, 128
	for i := range 4 {
		if top >= 0 {
			sum, n = sum+int(p.decoded[top*p.stride+x+i]), n+1
		}
		if left >= 0 {
			sum, n = sum+int(p.decoded[(y+i)*p.stride+left]), n+1
		}
	}
	if n > 0 {
		mean = (sum + n/2) / n
	}
	for i := range 16 {
		p.decoded[p.at(x, y, i)] = byte(mean)
	}
}

// transform returns the coefficients of the difference between a block and its prediction.
func (p *plane) transform(x, y int) (b block) {
	for i := range b {
		at := p.at(x, y, i)
		b[i] = int(p.source[at]) - int(p.decoded[at])
	}
	for i := range 4 {
		b[4*i], b[4*i+1], b[4*i+2], b[4*i+3] = forward(b[4*i], b[4*i+1], b[4*i+2], b[4*i+3])
	}
	for i := range 4 {
		b[i], b[i+4], b[i+8], b[i+12] = forward(b[i], b[i+4], b[i+8], b[i+12])
	}
	return b
}

// add adds a residual to the prediction of a block, exactly as a decoder does (8.5.12).
func (p *plane) add(x, y int, b *block) {
	if *b == (block{}) {
		return
	}
	for i := range 4 {
		b[4*i], b[4*i+1], b[4*i+2], b[4*i+3] = inverse(b[4*i], b[4*i+1], b[4*i+2], b[4*i+3])
	}
	for i := range 4 {
		b[i], b[i+4], b[i+8], b[i+12] = inverse(b[i], b[i+4], b[i+8], b[i+12])
	}
	for i, v := range b {
		at := p.at(x, y, i)
		p.decoded[at] = byte(min(max(int(p.decoded[at])+(v+32)>>6, 0), 255))
	}
}

func forward(a, b, c, d int) (_, _, _, _ int) {
	return a + b + c + d, 2*(a-d) + b - c, a - b - c + d, a - d - 2*(b-c)
}

func inverse(a, b, c, d int) (_, _, _, _ int) {
	return a + c + b + d>>1, a - c + b>>1 - d, a - c - b>>1 + d, a + c - b - d>>1
}

func hadamard(v [4]int) [4]int {
	return [4]int{v[0] + v[1] + v[2] + v[3], v[0] - v[1] + v[2] - v[3], v[0] + v[1] - v[2] - v[3], v[0] - v[1] - v[2] + v[3]}
}

// quantize returns the levels of a block in zigzag order, and replaces its coefficients with those
// that a decoder computes from them.
func (b *block) quantize(qp int) (levels block) {
	quant, scale, shift := &quantScales[qp%6], &levelScales[qp%6], qp/6
	for i, at := range zigzag {
		levels[i] = level(b[at]*quant[classes[at]], 15+shift)
		b[at] = levels[i] * scale[classes[at]] << shift
	}
	return levels
}

// level divides by a power of two. It favours rounding towards zero, which takes fewer bits.
func level(v, shift int) int {
	n := (abs(v) + 1<<shift/4) >> shift
	if v < 0 {
		return -n
	}
	return n
}

// neighbours returns the nC of the block at x, y.
func (p *plane) neighbours(x, y int) int {
	row := p.stride / 4
	switch at := y/4*row + x/4; {
	case x > 0 && y > 0:
		return (int(p.counts[at-1]) + int(p.counts[at-row]) + 1) / 2
	case x > 0:
		return int(p.counts[at-1])
	case y > 0:
		return int(p.counts[at-row])
	}
	return 0
}

// write writes the levels of the block at x, y.
func (p *plane) write(w *writer, x, y int, levels []int) {
	p.counts[y/4*(p.stride/4)+x/4] = uint8(w.residual(levels, p.neighbours(x, y)))
}
