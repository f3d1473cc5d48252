package pictures

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/color"
	"math"

	"github.com/kovidgoyal/imaging/prism/meta/icc"
)

const (
	// maxProfile is the maximum size of an ICC profile that is read. Print profiles have a few
	// megabytes.
	maxProfile = 8 << 20
	// maxEmbedded is the maximum size of a profile that is copied to a preview. It fits into one
	// JPEG segment.
	maxEmbedded = 65_000
)

// colourSpace defines the meaning of an image's sample values. The zero value is sRGB.
type colourSpace struct {
	profile []byte // ICC; if there is one, the rest is ignored

	primaries *primaries            // nil means sRGB
	transfer  func(float64) float64 // to linear light, in which white is 1; nil means sRGB
}

// primaries are the chromaticities (x, y) of white, red, green and blue.
type primaries [4][2]float64

var (
	srgb = primaries{{.3127, .3290}, {.64, .33}, {.30, .60}, {.15, .06}}
	p3   = primaries{{.3127, .3290}, {.68, .32}, {.265, .69}, {.15, .06}}
	// widePrimaries are those of ITU-T H.273 that differ visibly from sRGB, by their code.
	widePrimaries = map[uint16]*primaries{9: {{.3127, .3290}, {.708, .292}, {.170, .797}, {.131, .046}}, 11: &p3, 12: &p3}
	// transfers is the same table for transfer functions.
	transfers = map[uint16]func(float64) float64{5: gamma(2.8), 8: gamma(1), 16: fromPQ, 18: fromHLG}
)

// codedSpace returns the colour space with these codes of ITU-T H.273: cICP in PNG, nclx in HEIF.
func codedSpace(primaries, transfer uint16) colourSpace {
	return colourSpace{primaries: widePrimaries[primaries], transfer: transfers[transfer]}
}

func gamma(g float64) func(float64) float64 {
	return func(v float64) float64 { return math.Pow(v, g) }
}

func fromSRGB(v float64) float64 {
	if v <= 0.04045 {
		return v / 12.92
	}
	return math.Pow((v+0.055)/1.055, 2.4)
}

func encodeSRGB(v float64) float64 {
	if v <= 0.0031308 {
		return v * 12.92
	}
	return 1.055*math.Pow(v, 1/2.4) - 0.055
}

// fromPQ and fromHLG are the transfer functions of HDR (ITU-R BT.2100).
func fromPQ(v float64) float64 {
	p := math.Pow(v, 1/78.84375)
	return toneMap(10_000 * math.Pow(max(p-0.8359375, 0)/(18.8515625-18.6875*p), 1/0.1593017578125))
}

func fromHLG(v float64) float64 {
	scene := v * v / 3
	if v > 0.5 {
		scene = (math.Exp((v-0.55991073)/0.17883277) + 0.28466892) / 12
	}
	return toneMap(1000 * math.Pow(scene, 1.2))
}

// toneMap scales a luminance in cd/m² to the reference white of HDR, and compresses the highlights.
func toneMap(luminance float64) float64 {
	const white, knee = 203, 0.8
	if v := luminance / white; v > knee {
		return knee + (1-knee)*math.Tanh((v-knee)/(1-knee))
	}
	return luminance / white
}

// portable returns m with the ICC profile to embed in its JPEG or PNG. An RGB profile is kept, to
// preserve wide-gamut colours. Any other colour space is converted to sRGB.
func (c colourSpace) portable(m image.Image) (image.Image, []byte) {
	switch m.(type) {
	case *image.Gray, *image.Gray16, *image.CMYK:
	default:
		if profileSpace(c.profile) == "RGB " && len(c.profile) <= maxEmbedded {
			return m, c.profile
		}
	}
	return c.toSRGB(m), nil
}

func profileSpace(profile []byte) string {
	if len(profile) < 20 {
		return ""
	}
	return string(profile[16:20])
}

// transform converts the channels of a pixel, from 0 to 1, to sRGB in the first three.
type transform func(channels *[4]float64)

// toSRGB returns m in sRGB. Like a browser, it ignores a profile that is damaged or does not match
// the image.
func (c colourSpace) toSRGB(m image.Image) (converted image.Image) {
	defer func() {
		if recover() != nil { // the ICC library panics on some damaged profiles
			converted = m
		}
	}()
	inks, isCMYK := m.(*image.CMYK)
	var convert transform
	switch {
	case c.profile != nil && isCMYK == (profileSpace(c.profile) == "CMYK"):
		convert = profileTransform(c.profile)
	case c.profile == nil && (c.primaries != nil || c.transfer != nil):
		convert = c.matrixTransform()
	}
	pixels, ok := m.(image.RGBA64Image)
	if convert == nil || !ok {
		return m
	}
	b := m.Bounds()
	out := image.NewRGBA(b)
	var v [4]float64
	for y := b.Min.Y; y < b.Max.Y; y++ {
		for x := b.Min.X; x < b.Max.X; x++ {
			alpha := 255.0
			if isCMYK {
				p := inks.CMYKAt(x, y)
				v = [4]float64{float64(p.C) / 255, float64(p.M) / 255, float64(p.Y) / 255, float64(p.K) / 255}
			} else {
				p := pixels.RGBA64At(x, y)
				a := float64(max(p.A, p.R, p.G, p.B, 1))
				v, alpha = [4]float64{float64(p.R) / a, float64(p.G) / a, float64(p.B) / a}, float64(p.A>>8)
			}
			convert(&v)
			out.SetRGBA(x, y, color.RGBA{toByte(min(v[0], 1) * alpha), toByte(min(v[1], 1) * alpha), toByte(min(v[2], 1) * alpha), uint8(alpha)})
		}
	}
	return out
}

func toByte(v float64) uint8 { return uint8(min(max(v, 0), 255) + 0.5) }

// tabulate returns a fast approximation of f, whose argument is clamped to between 0 and 1.
func tabulate(f func(float64) float64) func(float64) float64 {
	const steps = 32 * 255
	table := make([]float64, steps+1)
	for i := range table {
		table[i] = f(float64(i) / steps)
	}
	return func(v float64) float64 { return table[int(min(max(v, 0), 1)*steps+0.5)] }
}

// matrixTransform returns nil if the primaries span no colours.
func (c colourSpace) matrixTransform() transform {
	if c.primaries == nil {
		c.primaries = &srgb
	}
	if c.transfer == nil {
		c.transfer = fromSRGB
	}
	from, err := c.primaries.toXYZ()
	if err != nil {
		return nil
	}
	to, _ := srgb.toXYZ()
	to, _ = to.Inverted()
	matrix := to.Multiply(from)
	linear, encode := tabulate(c.transfer), tabulate(encodeSRGB)
	wr, wg, wb := matrix.Transform(1, 1, 1) // white stays white
	return func(v *[4]float64) {
		r, g, b := matrix.Transform(linear(v[0]), linear(v[1]), linear(v[2]))
		v[0], v[1], v[2] = encode(r/wr), encode(g/wg), encode(b/wb)
	}
}

// toXYZ returns the matrix from linear RGB to CIE XYZ.
func (p *primaries) toXYZ() (m icc.Matrix3, err error) {
	for i, c := range p[1:] {
		m[0][i], m[1][i], m[2][i] = c[0], c[1], 1-c[0]-c[1]
	}
	inverse, err := m.Inverted()
	x, y := p[0][0], p[0][1]
	r, g, b := inverse.Transform(x/y, 1, (1-x-y)/y)
	return m.Multiply(icc.Matrix3{{r, 0, 0}, {0, g, 0}, {0, 0, b}}), err
}

// profileTransform returns nil for sRGB, and for a profile that cannot be read.
func profileTransform(profile []byte) transform {
	channels := map[string]int{"GRAY": 1, "RGB ": 3, "CMYK": 4}[profileSpace(profile)]
	if channels == 0 || len(profile) > maxProfile || !sizesAreValid(profile) {
		return nil
	}
	p, err := icc.DecodeProfile(bytes.NewReader(profile))
	if err != nil || channels == 3 && p.IsSRGB() {
		return nil
	}
	pipeline, err := p.CreateTransformerToSRGB(icc.PerceptualRenderingIntent, false, channels, true, false, true)
	if err != nil {
		return nil
	}
	switch channels {
	case 1:
		shade := tabulate(func(v float64) float64 { _, g, _ := pipeline.Transform(v, 0, 0); return g })
		return func(v *[4]float64) { v[0], v[1], v[2] = shade(v[0]), shade(v[1]), shade(v[2]) }
	case 3:
		return func(v *[4]float64) { v[0], v[1], v[2] = pipeline.Transform(v[0], v[1], v[2]) }
	}
	var in [4]float64
	return func(v *[4]float64) {
		in = *v
		pipeline.TransformGeneral(v[:], in[:])
	}
}

// sizesAreValid reports whether the tags, curves and tables of a profile are no larger than the
// profile. The ICC library allocates their declared sizes before it reads them.
func sizesAreValid(profile []byte) bool {
	const header, entry = 132, 12
	number := func(b []byte, at int) int {
		if at+4 > len(b) {
			return math.MaxInt32
		}
		return int(binary.BigEndian.Uint32(b[at:]))
	}
	for i := range number(profile, header-4) {
		from, size := number(profile, header+i*entry+4), number(profile, header+i*entry+8)
		if size < 4 || from+size > len(profile) || i > 255 {
			return false
		}
		tag := profile[from : from+size]
		switch string(tag[:4]) {
		case "mAB ", "mBA ": // a table, whose entries have one or two bytes, and curves
			if table := number(tag, 24); table != 0 && (table+16 >= size || tag[table+16] == 0) {
				return false
			}
		case "curv":
		default:
			continue
		}
		for _, curve := range bytes.Split(tag, []byte("curv"))[1:] {
			if number(curve, 4) > size {
				return false
			}
		}
	}
	return true
}
