package main

import (
	"errors"
	"net"
	"strings"
	"syscall"
)

// remedy is the advice for a system error.
type remedy struct {
	cause syscall.Errno
	do    string
}

// portRemedies holds advice for an address that cannot be bound. The error names its flag.
var portRemedies = []remedy{
	{syscall.EADDRINUSE, "another program uses that port: stop it (ss -lnp shows which), or give that flag another port"},
	{syscall.EADDRNOTAVAIL, "this machine does not have that address: give that flag one that it has, or only :PORT"},
	{syscall.EACCES, "ports below 1024 need a privilege: use the systemd unit, or run `setcap cap_net_bind_service=+ep` on the program, or give that flag a higher port"},
}

// remedies holds advice for the system errors that stop a node. None of them means that data is
// damaged.
var remedies = []remedy{
	{syscall.ENFILE, "the system is out of file descriptors: raise its limit (sysctl fs.file-max)"}, // contains the text of EMFILE
	{syscall.EMFILE, "the process is out of file descriptors: raise the limit of open files (ulimit -n, or LimitNOFILE in systemd)"},
	{syscall.EFBIG, "the file size limit is too low: raise it (ulimit -f unlimited, or LimitFSIZE in systemd)"},
	{syscall.EROFS, "the disk is mounted read-only: find out why (dmesg), remount it read-write"},
	{syscall.EACCES, "permission denied: change the owner or mode of that path"},
	{syscall.EPERM, "permission denied: check the owner and attributes (lsattr) of that path"},
	{syscall.ENOSPC, "the disk is full: free space or inodes on it (df, df -i)"},
	{syscall.EDQUOT, "the disk quota is used up: raise it or free space"},
	{syscall.ENOMEM, "out of memory or address space: raise its limit (ulimit -v, sysctl vm.max_map_count)"},
	{syscall.ENOENT, "that path does not exist: create or mount it, or correct the setting that names it"},
	{syscall.ENOTDIR, "a file is in the place of a directory of that path: move it away, or correct the setting that names the path"},
	{syscall.EISDIR, "that path is a directory: give the setting a file"},
	{syscall.EIO, "the disk failed a read or a write: keep the data directory, check the disk (dmesg, smartctl)"},
}

// withRemedy adds advice to an error that stopped a node. Errors that know their own fix give it after a
// semicolon.
func withRemedy(err error, otherwise string) error {
	if what, do, ok := strings.Cut(err.Error(), "; "); ok {
		return &hinted{reworded{err, what}, do}
	}
	return &hinted{err, remedyFor(err, otherwise)}
}

// reworded is an error with another message.
type reworded struct {
	cause   error
	message string
}

func (r reworded) Error() string { return r.message }
func (r reworded) Unwrap() error { return r.cause }

// remedyFor returns advice for a system error, or otherwise for any other. It compares messages because
// Badger's errors do not wrap their causes.
func remedyFor(err error, otherwise string) string {
	if lookup, ok := errors.AsType[*net.DNSError](err); ok {
		return "give that flag an IP address, or make " + lookup.Name + " resolve on this machine, and start the node again"
	}
	known := remedies
	if strings.Contains(err.Error(), "bind: ") {
		known = portRemedies
	}
	for _, r := range known {
		if strings.Contains(err.Error(), r.cause.Error()) {
			return r.do + ", and start the node again"
		}
	}
	if strings.Contains(err.Error(), "--tls-cert") {
		return "give --tls-cert a PEM file with the certificate and its chain, and --tls-key the PEM file of its key, without a passphrase"
	}
	return otherwise
}
