package wire

import "seaworthy/internal/linux"

// The kinds of frame that every program gets. The simulator's file frames.rs has their fields.
const (
	ToDone     = 4
	ToContinue = 10
	ToSocket   = 11
)

// The kinds of frame that every program sends, and the numbers of their fields.
const (
	FromFile, FileFields     = 10, 7
	FromSocket, SocketFields = 11, 6
)

// Request appends the fields of a call for the disk. Its answer has the same number.
func (w Writer) Request(number int, request linux.Request) Writer {
	w = w.Number(number).Number(request.Call)
	for _, n := range request.Numbers {
		w = w.Number(int(n))
	}
	return w.Bytes(request.Text).Bytes(request.Other)
}

// Answer decodes the answer to a call for the disk.
func Answer(data []byte) linux.Answer {
	r := Reader{data}
	r.List()
	return linux.Answer{Errno: r.Number(), Result: int64(r.Number()), Data: r.Bytes()}
}

// Socket appends the fields of a call for a socket.
func (w Writer) Socket(call linux.SocketFrame) Writer {
	w = w.Number(call.Kind).Number(call.Socket)
	for _, n := range call.Numbers {
		w = w.Number(n)
	}
	return w.Bytes(call.Data)
}

// Socket takes the fields of an event of a socket.
func (r *Reader) Socket() linux.SocketFrame {
	event := linux.SocketFrame{Kind: r.Number(), Socket: r.Number()}
	for position := range event.Numbers {
		event.Numbers[position] = r.Number()
	}
	event.Data = r.Bytes()
	return event
}
