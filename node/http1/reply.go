package http1

import (
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http/httpguts"
)

// maxHeld bounds the bytes of a body that wait for its end, to be sent with their number.
const maxHeld = 16 << 10

// reply is the http.ResponseWriter of one request after another.
type reply struct {
	conn   *conn
	header http.Header
	names  []string // of the last header, sorted; the next mostly has the same
	second int64
	date   []byte // of that second
	pieces [4][]byte
	vector net.Buffers // of pieces
	progress
}

// progress is how far a reply is.
type progress struct {
	*buffers
	status          int   // 0 before WriteHeader
	length, written int64 // of the body; the first is -1 unless the header has it
	typed, closes   bool
	begun, chunked  bool
	err             error
}

// buffers have what is not sent yet. A connection without a reply has none.
type buffers struct{ head, held []byte }

var spare = sync.Pool{New: func() any { return new(buffers) }}

func (w *reply) begin() {
	clear(w.header)
	w.progress = progress{length: -1}
}

// Header implements http.ResponseWriter.
func (w *reply) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter.
func (w *reply) WriteHeader(status int) {
	if w.status != 0 || status < http.StatusOK {
		return
	}
	w.status, w.buffers = status, spare.Get().(*buffers)
	line := strconv.AppendInt(append(w.head[:0], "HTTP/1.1 "...), int64(status), 10)
	line = append(append(append(line, ' '), http.StatusText(status)...), "\r\n"...)
	if w.head = line; !w.addFields() {
		maps.DeleteFunc(w.header, func(name string, _ []string) bool { return !httpguts.ValidHeaderFieldName(name) })
		w.head, w.names = line, slices.AppendSeq(w.names[:0], maps.Keys(w.header))
		slices.Sort(w.names)
		w.addFields()
	}
}

// addFields adds the header to head, and reports false if names are not those of the header.
func (w *reply) addFields() bool {
	if len(w.names) != len(w.header) {
		return false
	}
	for _, name := range w.names {
		values, ok := w.header[name]
		if !ok {
			return false
		}
		if w.note(name, values) {
			for _, value := range values {
				w.addField(name, value)
			}
		}
	}
	return true
}

// note reads a field that concerns the server, and reports whether it is sent as it is.
func (w *reply) note(name string, values []string) bool {
	switch name {
	case "Content-Length":
		if n, err := strconv.ParseUint(strings.Join(values, ","), 10, 63); err == nil {
			w.length = int64(n)
		}
		return false
	case "Connection":
		w.closes = httpguts.HeaderValuesContainsToken(values, "close")
		return false
	case "Transfer-Encoding", "Date":
		return false
	case "Content-Type", "Content-Encoding":
		w.typed = true
		return name != "Content-Type" || w.status != http.StatusNotModified
	}
	return true
}

var oneLine = strings.NewReplacer("\r", " ", "\n", " ")

func (w *reply) addField(name, value string) {
	if strings.IndexByte(value, '\n') >= 0 || strings.IndexByte(value, '\r') >= 0 {
		value = oneLine.Replace(value)
	}
	w.head = append(append(append(append(w.head, name...), ": "...), value...), "\r\n"...)
}

func (w *reply) hasBody() bool {
	return w.status != http.StatusNoContent && w.status != http.StatusNotModified
}

// Write implements http.ResponseWriter.
func (w *reply) Write(b []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	switch {
	case len(b) == 0:
		return 0, nil
	case !w.hasBody():
		return 0, http.ErrBodyNotAllowed
	case w.length >= 0 && w.written+int64(len(b)) > w.length:
		return 0, http.ErrContentLength
	}
	w.written += int64(len(b))
	if len(w.held)+len(b) > maxHeld || w.written == w.length && len(b) > maxHeld/4 {
		w.send(b, false)
	} else {
		w.held = append(w.held, b...)
	}
	if w.err != nil {
		return 0, w.err
	}
	return len(b), nil
}

// SetReadDeadline, for http.ResponseController, has nothing to do: the request has arrived.
func (*reply) SetReadDeadline(time.Time) error { return nil }

// SetWriteDeadline replaces that which follows from WriteTimeout.
func (w *reply) SetWriteDeadline(at time.Time) error {
	w.conn.writing.exactly(at)
	return nil
}

// end sends the rest, and reports whether another reply can follow.
func (w *reply) end() bool {
	w.WriteHeader(http.StatusOK)
	if !w.begun && w.length < 0 {
		w.length = w.written
	}
	w.send(nil, true)
	spare.Put(w.buffers)
	w.buffers = nil
	return w.err == nil && !w.closes && (w.written >= w.length || !w.hasBody())
}

// endHead adds the fields that are the server's. More follows what is held.
func (w *reply) endHead(more []byte) {
	if now := time.Now(); now.Unix() != w.second {
		w.second, w.date = now.Unix(), now.UTC().AppendFormat(w.date[:0], "Date: "+http.TimeFormat+"\r\n")
	}
	w.head = append(w.head, w.date...)
	if !w.typed && w.written > 0 {
		w.addField("Content-Type", http.DetectContentType(append(w.held, more[:min(len(more), 512)]...)))
	}
	if w.closes = w.closes || w.conn.last.Load(); w.closes {
		w.addField("Connection", "close")
	}
	if w.chunked = w.hasBody() && w.length < 0; w.chunked {
		w.addField("Transfer-Encoding", "chunked")
	} else if w.hasBody() {
		w.head = append(strconv.AppendInt(append(w.head, "Content-Length: "...), w.length, 10), "\r\n"...)
	}
	w.head, w.begun = append(w.head, "\r\n"...), true
}

// chunkEnds is the end of a chunk, and then that of a body of chunks.
var chunkEnds = []byte("\r\n0\r\n\r\n")

// send sends all that waits, and more, with one system call.
func (w *reply) send(more []byte, last bool) {
	if !w.begun {
		w.endHead(more)
	}
	size, from, to := len(w.held)+len(more), 2, 2
	if w.chunked && size > 0 {
		w.head, from = append(strconv.AppendInt(w.head, int64(size), 16), "\r\n"...), 0
	}
	if w.chunked && last {
		to = len(chunkEnds)
	}
	switch {
	case w.err != nil || len(w.head)+size+to-from == 0:
	case len(more) == 0: // the race detector knows that a write comes before its read, but not that a writev does
		w.head = append(append(w.head, w.held...), chunkEnds[from:to]...)
		_, w.err = w.conn.Write(w.head)
	default:
		w.vector = append(w.pieces[:0], w.head, w.held, more, chunkEnds[from:to])
		_, w.err = w.vector.WriteTo(w.conn.TCPConn)
	}
	if w.err != nil {
		w.conn.cancel()
	}
	w.head, w.held = w.head[:0], w.held[:0]
}
