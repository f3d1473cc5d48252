package h264

import "slices"

// macroblock is 16 × 16 pixels, as the levels of its blocks.
type macroblock struct {
	x, y int
	// intra means that each block is predicted from those above and to its left. Otherwise it is
	// predicted from the same place in the previous frame.
	intra  bool
	luma   [16]block
	dc     [2][4]int
	chroma [2][4]block // without their first level, which is in dc
	// The two parts of the coded block pattern: a bit for each quarter of luma that has levels, and
	// which levels chroma has.
	lumaPattern, chromaPattern int
}

// The patterns of chroma, other than 0 for no levels.
const onlyDC, withAC = 1, 2

// position returns the place of block i in a macroblock at x, y.
func position(x, y, i int) (int, int) { return x + i&4*2 + i&1*4, y + i&8 + i&2*2 }

// isNew reports whether the macroblock at x, y differs more from the previous frame than its blocks
// differ from their means.
func (p *plane) isNew(x, y int) bool {
	const intraCost = 256 // for what predicting from the neighbours misses
	change, detail := 0, intraCost
	for i := range 16 {
		x, y := position(x, y, i)
		var b block
		sum := 0
		for j := range b {
			at := p.at(x, y, j)
			b[j] = int(p.source[at])
			sum, change = sum+b[j], change+abs(b[j]-int(p.decoded[at]))
		}
		for _, v := range b {
			detail += abs(v - sum/16)
		}
	}
	return change > detail
}

func (m *macroblock) encodeLuma(p *plane, qp int) {
	for i := range m.luma {
		x, y := position(m.x, m.y, i)
		if m.intra {
			p.predict(x, y, y-1, x-1)
		}
		b := p.transform(x, y)
		if m.luma[i] = b.quantize(qp); m.luma[i] != (block{}) {
			m.lumaPattern |= 1 << (i / 4)
		}
		p.add(x, y, &b)
	}
}

// encodeChroma encodes Cb, which is component 0, or Cr.
func (m *macroblock) encodeChroma(component int, p *plane, qp int) {
	if qp >= 30 {
		qp = chromaQPs[qp-30]
	}
	var blocks [4]block
	dc := &m.dc[component]
	for i := range blocks {
		x, y := position(m.x/2, m.y/2, i)
		if m.intra { // from the edges of the macroblock; a block that touches only one prefers it (8.3.4)
			top, left := m.y/2-1, m.x/2-1
			if i == 1 && top >= 0 {
				left = -1
			} else if i == 2 && left >= 0 {
				top = -1
			}
			p.predict(x, y, top, left)
		}
		blocks[i] = p.transform(x, y)
		dc[i], blocks[i][0] = blocks[i][0], 0
		if m.chroma[component][i] = blocks[i].quantize(qp); m.chroma[component][i] != (block{}) {
			m.chromaPattern = withAC
		}
	}
	for i, v := range hadamard(*dc) {
		if dc[i] = level(v*quantScales[qp%6][0], 16+qp/6); dc[i] != 0 {
			m.chromaPattern = max(m.chromaPattern, onlyDC)
		}
	}
	for i, v := range hadamard(*dc) {
		x, y := position(m.x/2, m.y/2, i)
		blocks[i][0] = v * levelScales[qp%6][0] << (qp / 6) >> 1
		p.add(x, y, &blocks[i])
	}
}

// write writes the macroblock layer (7.3.5). intraType is the mb_type of I_NxN in this kind of slice.
func (m *macroblock) write(w *writer, planes *[3]plane, intraType int) {
	pattern := m.chromaPattern<<4 | m.lumaPattern
	if m.intra {
		w.unsigned(intraType)
		w.put(0xffff, 16)                                   // each block has the predicted mode, which is always DC
		w.unsigned(0, slices.Index(intraPatterns, pattern)) // and so has chroma
	} else {
		w.unsigned(0, 0, 0, slices.Index(interPatterns, pattern)) // P_L0_16x16, without motion
	}
	if pattern == 0 {
		return
	}
	w.signed(0) // mb_qp_delta
	for i := range m.luma {
		if x, y := position(m.x, m.y, i); m.lumaPattern&(1<<(i/4)) != 0 {
			planes[0].write(w, x, y, m.luma[i][:])
		}
	}
	if m.chromaPattern >= onlyDC {
		w.residual(m.dc[0][:], chromaDC)
		w.residual(m.dc[1][:], chromaDC)
	}
	if m.chromaPattern == withAC {
		for i := range 8 {
			x, y := position(m.x/2, m.y/2, i%4)
			planes[1+i/4].write(w, x, y, m.chroma[i/4][i%4][1:])
		}
	}
}
