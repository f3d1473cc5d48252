package pictures

import (
	"bytes"
	"context"
	"image"
	"image/draw"
	"image/gif"
	"time"

	"grapevine/services/content/media/h264"
)

// Limits of a GIF that is converted to video, besides those of package h264.
const (
	maxFrames     = 3000
	maxVideoBytes = 40 << 20
	// framesPerImage limits the pixels of all frames to this many times those of the largest image,
	// which bounds time and memory: a decoded frame takes a byte per pixel.
	framesPerImage = 2
)

// Animation is an animated GIF as an MP4 video.
type Animation struct {
	Video    []byte
	Duration time.Duration
}

// Animate converts a prepared image to video. The result is empty unless the image is an animated
// GIF within the limits. It waits for its turn as Prepare does.
func (s *Processor) Animate(ctx context.Context, p Picture) (Animation, error) {
	pixels := int64(p.Width) * int64(p.Height)
	all := pixels * int64(p.frames)
	if p.frames < 2 || p.frames > maxFrames || max(p.Width, p.Height) > h264.MaxSide || pixels > h264.MaxPixels || all > framesPerImage*int64(s.pixels) {
		return Animation{}, nil
	}
	release, err := s.reserve(ctx, min(all+2*maxVideoBytes, s.memory))
	if err != nil {
		return Animation{}, err
	}
	defer release()
	return animate(p.Data), nil
}

// animate draws the frames of a GIF as browsers do, and encodes them. Video has no transparency, so
// the background is white. The result is empty if a frame is damaged, or the video gets too large.
func animate(file []byte) Animation {
	all, err := gif.DecodeAll(bytes.NewReader(file))
	if err != nil {
		return Animation{}
	}
	canvas := image.NewRGBA(image.Rect(0, 0, all.Config.Width, all.Config.Height))
	draw.Draw(canvas, canvas.Rect, image.White, image.Point{}, draw.Src)
	before, video := image.NewRGBA(canvas.Rect), h264.NewEncoder(canvas.Rect.Dx(), canvas.Rect.Dy())
	for i, frame := range all.Image {
		if all.Disposal[i] == gif.DisposalPrevious {
			copy(before.Pix, canvas.Pix)
		}
		paint(canvas, frame)
		delay := time.Duration(all.Delay[i]) * 10 * time.Millisecond
		if delay < h264.MinDelay {
			delay = 100 * time.Millisecond
		}
		if video.Add(canvas, delay); video.Size() > maxVideoBytes {
			return Animation{}
		}
		switch all.Disposal[i] {
		case gif.DisposalBackground:
			draw.Draw(canvas, frame.Rect, image.White, image.Point{}, draw.Src)
		case gif.DisposalPrevious:
			canvas, before = before, canvas
		}
	}
	return Animation{video.MP4(), video.Duration()}
}

// paint draws a frame over the canvas, several times faster than draw.Draw.
func paint(canvas *image.RGBA, frame *image.Paletted) {
	var colours [256][4]byte
	for i, c := range frame.Palette {
		r, g, b, a := c.RGBA()
		colours[i] = [4]byte{byte(r >> 8), byte(g >> 8), byte(b >> 8), byte(a >> 8)}
	}
	for y := range frame.Rect.Dy() {
		row := canvas.Pix[canvas.PixOffset(frame.Rect.Min.X, frame.Rect.Min.Y+y):]
		for x, i := range frame.Pix[y*frame.Stride:][:frame.Rect.Dx()] {
			if colours[i][3] != 0 {
				*(*[4]byte)(row[4*x:]) = colours[i]
			}
		}
	}
}
