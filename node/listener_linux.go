package node

import (
	"time"

	"golang.org/x/sys/unix"
)

// handshakeTime is the time allowed for a TCP handshake in progress to complete.
const handshakeTime = 100 * time.Millisecond

// quiesce blocks new connections, and waits up to finalServeTime until the pending ones are
// accepted. Close would reset those, losing the requests that their clients have already sent. A
// client that connects now gets no response, retries, and is refused before it has sent anything.
func (l listener) quiesce() {
	const flags, syn = 13, 0x02 // in the TCP header
	dropSYN := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: flags},
		{Code: unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K, K: syn, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: 0},
		{Code: unix.BPF_RET | unix.BPF_K, K: ^uint32(0)},
	}
	socket, err := l.tcp.SyscallConn()
	if err != nil {
		return
	}
	_ = socket.Control(func(fd uintptr) { // it fails if the listener is closed already
		if unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(dropSYN)), Filter: &dropSYN[0]}) != nil {
			return // then there is nothing to wait for
		}
		for range finalServeTime / handshakeTime {
			time.Sleep(handshakeTime)
			if waiting, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0); waiting == 0 && err == nil {
				return
			}
		}
	})
}
