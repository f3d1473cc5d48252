package bench

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"
	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/peers"
	"grapevine/testnet/internal/people"
)

// Goals for files.
const (
	goalLarge     = 150  // MiB of additional memory, on any node
	goalListed    = 50.0 // ms
	goalDisturbed = 1.5  // p99 of posts, relative to that without files

	fileSize    = 1 << 20
	smallSize   = 10 << 10
	smallMinute = 10_000
	listed      = 1000
	bucket      = "/benchmark"
)

// files measures files of all sizes instead of posts.
func (b *bench) files(ctx context.Context) error {
	b.Say(fmt.Sprintf("sign up %d clients", b.Clients))
	var err error
	if b.people, err = b.signUp(ctx, "bench", b.Clients, 0); err != nil {
		return err
	}
	key, err := b.people[0].As(b.nodes.All()[0].Client).CreateAccessKey(ctx, client.NewAccessKey{})
	if err != nil {
		return err
	}
	nodes := &endpoint{name: "nodes", access: key.AccessKey, secret: key.SecretKey}
	for _, n := range b.Nodes {
		nodes.addrs = append(nodes.addrs, n.S3)
	}
	if err := nodes.do(nodes.request("PUT", bucket, 0, nil)); err != nil {
		return err
	}
	for _, part := range []func(context.Context, *endpoint) error{b.mediumFiles, b.small, b.list, b.large} {
		if err := part(ctx, nodes); err != nil {
			return err
		}
	}
	return nil
}

// endpoint is an object store with an access key for it.
type endpoint struct {
	name           string
	addrs          []string
	access, secret string
}

// request encodes a request without its body, signed for an hour.
func (e *endpoint) request(method, path string, body int64, headers map[string]string) []byte {
	r, err := http.NewRequest(method, "http://"+host+path, nil)
	if err != nil {
		panic(err) // path consists of constants and escaped text
	}
	for name, value := range headers {
		r.Header.Set(name, value)
	}
	signed := signer.PreSignV4(*r, e.access, e.secret, "", "us-east-1", 3600)
	var out bytes.Buffer
	fmt.Fprintf(&out, "%s %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n", method, signed.URL.RequestURI(), host, body)
	_ = signed.Header.Write(&out) // to memory
	out.WriteString("\r\n")
	return out.Bytes()
}

// do sends a request that has no body.
func (e *endpoint) do(request []byte) error {
	c := &conn{addr: e.addrs[0]}
	defer c.close()
	_, err := c.call(request)
	return err
}

// fileBuffer is the content of a file, with room in front for the head of its request, so that the
// content need not be copied.
type fileBuffer []byte

const headRoom = 2 << 10

func newFileBuffer(size int) fileBuffer {
	p := make(fileBuffer, headRoom+size)
	_, _ = rand.Read(p) // never fails
	return p
}

var serial atomic.Uint64

// stamp makes each block of the content unique.
func (p fileBuffer) stamp() {
	n := serial.Add(1)
	for at := headRoom; at+8 <= len(p); at += 64 << 10 {
		binary.BigEndian.PutUint64(p[at:], n)
	}
}

// withHead returns the request that has this head and the content as its body.
func (p fileBuffer) withHead(head []byte) []byte {
	from := headRoom - len(head)
	copy(p[from:], head)
	return p[from:]
}

// writes returns a series of new files, put by all clients at once.
func (b *bench) writes(name string, to *endpoint, size int) *series {
	buffers := make([]fileBuffer, b.Clients)
	for i := range buffers {
		buffers[i] = newFileBuffer(size)
	}
	return b.httpSeries(name, to.addrs, func(client, _ int) []byte {
		p := buffers[client]
		p.stamp()
		return p.withHead(to.request("PUT", fmt.Sprintf("%s/%s/%d", bucket, strconv.Itoa(size), serial.Add(1)), int64(size), nil))
	}, nil)
}

// mediumFiles measures reads and writes of 1 MiB files.
func (b *bench) mediumFiles(ctx context.Context, nodes *endpoint) error {
	b.Say("upload a file of 1 MiB for each client")
	paths, contents := make([]string, b.Clients), map[string][]byte{}
	for i, p := range b.people {
		content := people.AsSound(newFileBuffer(fileSize)[headRoom:])
		m, err := p.As(b.nodes.All()[i%len(b.Nodes)].Client).Upload(ctx, bytes.NewReader(content), "")
		if err != nil {
			return err
		}
		paths[i], contents[strconv.Itoa(i)] = m.URL, content
	}
	reads := b.httpSeries("reads of a file of 1 MiB", b.addrs(), func(client, _ int) []byte { return render("GET", paths[client], "", nil) }, nil)
	writes := b.writes("writes of a file of 1 MiB, on two disks", nodes, fileSize)
	baseline := b.syncedCopies()
	all, toReads, toWrites := []*series{reads, writes, baseline}, []*series(nil), []*series{baseline}
	if b.Peers {
		nginx, err := peers.StartNginx(ctx, contents)
		if err != nil {
			return err
		}
		defer nginx.Close()
		gateway, err := peers.StartGateway(ctx, b.Dir, b.Gateway)
		if err != nil {
			return err
		}
		defer gateway.Close()
		posix := &endpoint{"posix", []string{gateway.Addr}, gateway.Access, gateway.Secret}
		if err := posix.do(posix.request("PUT", bucket, 0, nil)); err != nil {
			return err
		}
		static := b.httpSeries("nginx", []string{nginx.Addr}, func(client, _ int) []byte { return render("GET", "/"+strconv.Itoa(client), "", nil) }, nil)
		disk := b.writes("versitygw, posix on one disk, nothing synced", posix, fileSize)
		static.role, disk.role = "peer", "peer"
		toReads, toWrites = []*series{static}, []*series{baseline, disk}
		all = []*series{reads, static, writes, baseline, disk}
	}
	if err := b.interleave(ctx, all...); err != nil {
		return err
	}
	b.report.rates(reads, toReads...)
	b.report.rates(writes, toWrites...)
	return nil
}

// syncedCopies returns the baseline that no cluster on this disk can beat: each file is written to
// three plain files, which are synced.
func (b *bench) syncedCopies() *series {
	return &series{name: "three plain synced copies", role: "baseline", run: func(ctx context.Context, d time.Duration) (loadgen.Outcome, error) {
		dir, err := os.MkdirTemp(b.Dir, "copies-")
		if err != nil {
			return loadgen.Outcome{}, err
		}
		content := newFileBuffer(fileSize)[headRoom:]
		o, err := loadgen.Loop(ctx, b.Clients, d, func(context.Context, int, int) error {
			for range 3 {
				f, err := os.CreateTemp(dir, "")
				if err != nil {
					return err
				}
				_, err = f.Write(content)
				if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
					return err
				}
			}
			return nil
		})
		return o, errors.Join(err, os.RemoveAll(dir))
	}}
}

// large measures how much more memory the nodes use while a large file is uploaded and downloaded.
func (b *bench) large(ctx context.Context, nodes *endpoint) error {
	file := fmt.Sprintf("a file of %d MiB", b.Large)
	b.Say(file + ", up and down")
	before, err := b.memory()
	if err != nil {
		return err
	}
	watched, stop := context.WithCancel(ctx)
	var watch errgroup.Group
	most := make([]uint64, len(b.Nodes))
	watch.Go(func() error {
		for loadgen.Pause(watched, 100*time.Millisecond) == nil {
			now, err := b.memory()
			if err != nil {
				return err
			}
			for i, n := range now {
				most[i] = max(most[i], n)
			}
		}
		return nil
	})
	rates, err := b.transferLarge(ctx, nodes)
	stop()
	if err = errors.Join(err, watch.Wait()); err != nil {
		return err
	}
	for i, way := range []string{"up", "down"} {
		b.report.add(Line{What: file + ", " + way, Value: rates[i], Unit: "MiB/s"})
	}
	for i, n := range b.Nodes {
		more := (float64(most[i]) - float64(before[i])) / (1 << 20)
		b.report.add(Line{What: fmt.Sprintf("  extra memory used by node %d", n.Index), Value: more, Unit: "MiB",
			Goal: fmt.Sprintf("<= %d", goalLarge), Met: more <= goalLarge, Note: "excluding page cache"})
	}
	return nil
}

// memory returns each node's memory use, excluding file-backed pages.
func (b *bench) memory() ([]uint64, error) {
	out := make([]uint64, len(b.Nodes))
	for i, n := range b.Nodes {
		u, err := usageOf(n.PID)
		if err != nil {
			return nil, err
		}
		out[i] = u.resident - u.files
	}
	return out, nil
}

// transferLarge uploads a large file to one node and downloads it from another. It returns the
// rates in MiB per second.
func (b *bench) transferLarge(ctx context.Context, nodes *endpoint) (rates [2]float64, err error) {
	size := int64(b.Large) << 20
	link := func(method, addr string) string {
		r, _ := http.NewRequest(method, "http://"+addr+bucket+"/large", nil)
		return signer.PreSignV4(*r, nodes.access, nodes.secret, "", "us-east-1", 3600).URL.String()
	}
	for i, method := range []string{http.MethodPut, http.MethodGet, http.MethodDelete} {
		request, err := http.NewRequestWithContext(ctx, method, link(method, nodes.addrs[i%len(nodes.addrs)]), nil)
		if err != nil {
			return rates, err
		}
		if method == http.MethodPut {
			request.Body, request.ContentLength = io.NopCloser(io.LimitReader(&endlessReader{fileBuffer: newFileBuffer(fileSize)}, size)), size
		}
		begun := time.Now()
		reply, err := http.DefaultClient.Do(request)
		if err != nil {
			return rates, err
		}
		n, err := io.Copy(io.Discard, reply.Body)
		if err = errors.Join(err, reply.Body.Close()); err != nil {
			return rates, err
		}
		if reply.StatusCode >= http.StatusBadRequest || method == http.MethodGet && n != size {
			return rates, fmt.Errorf("%s of a large file: %s, %d bytes", method, reply.Status, n)
		}
		if method != http.MethodDelete {
			rates[i] = float64(b.Large) / time.Since(begun).Seconds()
		}
	}
	return rates, nil
}

// endlessReader reads a fileBuffer repeatedly, with a new stamp each time.
type endlessReader struct {
	fileBuffer fileBuffer
	rest       []byte
}

func (e *endlessReader) Read(p []byte) (int, error) {
	if len(e.rest) == 0 {
		e.fileBuffer.stamp()
		e.rest = e.fileBuffer[headRoom:]
	}
	n := copy(p, e.rest)
	e.rest = e.rest[n:]
	return n, nil
}

// small measures posts alone, and while small files arrive.
func (b *bench) small(ctx context.Context, nodes *endpoint) error {
	alone := b.httpSeries("posts", b.addrs(), perPerson(b.people, writePost), nil)
	disturbed := b.httpSeries(fmt.Sprintf("posts, while %d files of 10 KiB a minute arrive", smallMinute), b.addrs(), perPerson(b.people, writePost), nil)
	run, arrived := disturbed.run, 0.0
	disturbed.run = func(ctx context.Context, d time.Duration) (o loadgen.Outcome, err error) {
		within, stop := context.WithCancel(ctx)
		group, within := errgroup.WithContext(within)
		var files loadgen.Outcome
		group.Go(func() (err error) {
			files, err = b.putSteadily(within, nodes, d)
			return err
		})
		o, err = run(ctx, d)
		stop()
		err = errors.Join(err, group.Wait())
		arrived = files.PerSecond * 60
		return o, err
	}
	if err := b.interleave(ctx, alone, disturbed); err != nil {
		return err
	}
	b.report.rates(alone)
	b.report.rates(disturbed)
	over := float64(disturbed.median().Latency.P99) / float64(alone.median().Latency.P99)
	b.report.add(Line{What: "  p99, relative to no files", Value: over, Unit: "×", Goal: fmt.Sprintf("<= %g", goalDisturbed), Met: over <= goalDisturbed})
	b.report.add(Line{What: "  files that arrived", Value: arrived, Unit: "1/min", Goal: fmt.Sprintf(">= %d", smallMinute*9/10), Met: arrived >= smallMinute*0.9})
	return nil
}

// putSteadily puts small files at the rate of smallMinute.
func (b *bench) putSteadily(ctx context.Context, nodes *endpoint, d time.Duration) (loadgen.Outcome, error) {
	const clients = 16
	conns, buffers := connect(clients, nodes.addrs), make([]fileBuffer, clients)
	defer conns.close()
	for i := range buffers {
		buffers[i] = newFileBuffer(smallSize)
	}
	begun := time.Now()
	o, err := loadgen.Loop(ctx, clients, d, func(ctx context.Context, client, n int) error {
		due := time.Duration(n*clients+client) * time.Minute / smallMinute
		if err := loadgen.Pause(ctx, due-time.Since(begun)); err != nil {
			return err // the posts are done
		}
		p := buffers[client]
		p.stamp()
		_, err := conns[client].call(p.withHead(nodes.request("PUT", fmt.Sprintf("%s/small/%d", bucket, serial.Add(1)), smallSize, nil)))
		return err
	})
	if errors.Is(err, context.Canceled) {
		err = nil
	}
	return o, err
}

// list measures pages of a bucket with many keys. Its objects are copies of one file.
func (b *bench) list(ctx context.Context, nodes *endpoint) error {
	const many = "/many-keys"
	b.Say(fmt.Sprintf("make %d keys", b.Keys))
	if err := nodes.do(nodes.request("PUT", many, 0, nil)); err != nil {
		return err
	}
	if err := nodes.do(nodes.request("PUT", many+"/0", 0, nil)); err != nil {
		return err
	}
	var made atomic.Int64
	conns := connect(b.Clients, nodes.addrs)
	defer conns.close()
	o, err := loadgen.Loop(ctx, b.Clients, time.Hour, func(_ context.Context, client, _ int) error {
		n := made.Add(1)
		if n >= int64(b.Keys) {
			return errEnough
		}
		_, err := conns[client].call(nodes.request("PUT", fmt.Sprintf("%s/album/%06d.jpg", many, n), 0, map[string]string{"X-Amz-Copy-Source": many + "/0"}))
		return err
	})
	if !errors.Is(err, errEnough) {
		return err
	}
	b.report.add(Line{What: "copies of an object", Value: o.PerSecond, Unit: "1/s", P50: o.Latency.P50, P99: o.Latency.P99})
	b.Say("read pages of them")
	pages, err := loadgen.Loop(ctx, 1, b.Duration, func(_ context.Context, _, n int) error {
		after := n * 7919 % (b.Keys - listed)
		r, err := conns[0].call(nodes.request("GET", fmt.Sprintf("%s?list-type=2&max-keys=%d&start-after=album/%06d.jpg", many, listed, after), 0, nil))
		if got := bytes.Count(r.body, []byte("<Key>")); err == nil && got != listed {
			err = fmt.Errorf("a page of %d keys instead of %d", got, listed)
		}
		return err
	})
	if err != nil {
		return err
	}
	ms := pages.Latency.P99.Seconds() * 1000
	b.report.add(Line{What: fmt.Sprintf("a list of %d of %d keys, p99", listed, b.Keys), Value: ms, Unit: "ms", P50: pages.Latency.P50, P99: pages.Latency.P99,
		Goal: fmt.Sprintf("< %g", goalListed), Met: ms < goalListed})
	return nil
}
