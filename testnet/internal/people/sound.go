package people

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"

	"grapevine/node/client"
	"grapevine/services/social"
)

// SoundOf returns a 60 KB audio file that nodes store unchanged. Its bytes differ for each text.
func SoundOf(text string) []byte {
	return AsSound(bytes.Repeat([]byte(text+"\n"), 60_000/(len(text)+1)))
}

// AsSound overwrites the start of b, so that it is a WAV file that nodes store unchanged.
func AsSound(b []byte) []byte {
	const format = "WAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00\x40\x1f\x00\x00\x40\x1f\x00\x00\x01\x00\x08\x00"
	header := append(binary.LittleEndian.AppendUint32([]byte("RIFF"), uint32(len(b)-8)), format+"data"...)
	copy(b, binary.LittleEndian.AppendUint32(header, uint32(len(b)-len(header)-4)))
	return b
}

// checkSounds reads the audio files of a post, and returns what is wrong with them. The description
// of a file is the text that it was generated from.
func checkSounds(ctx context.Context, at *client.Client, post social.Post) (wrong string, err error) {
	for _, m := range post.Media {
		var got bytes.Buffer
		err := at.LoadMedia(ctx, m.URL, &got)
		switch {
		case client.StatusOf(err) == http.StatusNotFound:
			return fmt.Sprintf("the sound %s is not there", m.ID), nil
		case err != nil:
			return "", err
		case !bytes.Equal(got.Bytes(), SoundOf(m.Description)):
			return fmt.Sprintf("the sound %s has other content, of %d bytes", m.ID, got.Len()), nil
		}
	}
	return "", nil
}

// soundExists reports whether a node has the audio file at a URL, which may be empty.
func soundExists(ctx context.Context, at *client.Client, url string) (bool, error) {
	if url == "" {
		return false, nil
	}
	err := at.LoadMedia(ctx, url, io.Discard)
	if client.StatusOf(err) == http.StatusNotFound {
		return false, nil
	}
	return err == nil, err
}
