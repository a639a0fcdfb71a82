"""What the server cases of the Autobahn test suite send (github.com/crossbario/autobahn-testsuite), under their numbers.

The suite's servers echo each message. /ws/events ignores what clients say, so there is nothing to echo. Instead, the client
closes the connection after its last frame: the server answers with code 1000 only if everything before was valid.

Such a server has no use for long frames either: it refuses those above 4 KiB with code 1009. That concerns 1.1.6 to 1.1.8,
1.2.6 to 1.2.8, 7.1.6 and most cases of section 9.

Without a case here: 9.9.1, which sends for some seconds without an end, and the messages of sections 12 and 13. These two are
about compression, which the server declines in the handshake, so the suite would skip them. (There is no section 8 or 11.)"""

from __future__ import annotations

import struct
from dataclasses import dataclass
from itertools import accumulate
from typing import Iterator

from websocket import BINARY, CLOSE, CONTINUATION, PING, PONG, TEXT

FRAME_BYTES_MAX = 4096  # io/protocols/websocket/limits.h
KIB, MIB = 1 << 10, 1 << 20
MASK = b"\x37\xfa\x21\x3d"  # as in the examples of RFC 6455

NORMAL, PROTOCOL_ERROR, INVALID_TEXT, TOO_BIG = 1000, 1002, 1007, 1009
VALID_CODES = (1000, 1001, 1002, 1003, 1007, 1008, 1009, 1010, 1011, 3000, 3999, 4000, 4999)
INVALID_CODES = (0, 999, 1004, 1005, 1006, 1016, 1100, 2000, 2999)
HELLO = b"Hello, world!"
GREEK = "κ\u1f79σμε".encode()


@dataclass(frozen=True)
class Conversation:
    number: str
    sent: bytes
    codes: tuple[int, ...]  # one of these closes the connection
    pongs: tuple[bytes, ...] = ()
    then: bytes = b""  # is sent once these have come
    chop: int = 0  # the size of each piece of `sent`; 0: all at once


def frame(opcode: int, payload: bytes = b"", fin: bool = True, reserved: int = 0, size: int = 0) -> bytes:
    """Its head announces `size` bytes if that is more than the payload has."""
    size = max(size, len(payload))
    first = (0x80 if fin else 0) | reserved << 4 | opcode
    if size < 126:
        head = struct.pack("!BB", first, 0x80 | size)
    elif size < 1 << 16:
        head = struct.pack("!BBH", first, 0x80 | 126, size)
    else:
        head = struct.pack("!BBQ", first, 0x80 | 127, size)
    mask = (MASK * (len(payload) // 4 + 1))[:len(payload)]
    return head + MASK + (int.from_bytes(payload, "big") ^ int.from_bytes(mask, "big")).to_bytes(len(payload), "big")


def close(code: int, reason: bytes = b"") -> bytes:
    return frame(CLOSE, struct.pack("!H", code) + reason)


def repeated(opcode: int, part: bytes, count: int) -> bytes:
    """A message of equal fragments."""
    return (frame(opcode, part, fin=False) + (count - 2) * frame(CONTINUATION, part, fin=False) +
            frame(CONTINUATION, part))


def fragments(opcode: int, payload: bytes, size: int) -> bytes:
    parts = [payload[at:at + size] for at in range(0, len(payload), size)]
    return b"".join(frame(CONTINUATION if number else opcode, part, number == len(parts) - 1)
                    for number, part in enumerate(parts))


def valid(number: str, *frames: bytes, pongs: tuple[bytes, ...] = (), chop: int = 0) -> Conversation:
    return Conversation(number, b"".join(frames), (NORMAL,), pongs, close(NORMAL), chop)


def wrong(number: str, *frames: bytes, code: int = PROTOCOL_ERROR, chop: int = 0) -> Conversation:
    return Conversation(number, b"".join(frames), (code,), chop=chop)


def whole(number: str, opcode: int, byte: bytes, size: int, chop: int = 0) -> Conversation:
    """One frame. If it is too long, its head is enough for the server, so most of the rest isn't sent."""
    if size <= FRAME_BYTES_MAX:
        return valid(number, frame(opcode, byte * size), chop=chop)
    return wrong(number, frame(opcode, byte * min(size, 64 * KIB), size=size), code=TOO_BIG, chop=chop)


def framing() -> Iterator[Conversation]:
    for section, opcode, byte in ((1, TEXT, b"*"), (2, BINARY, b"\xfe")):
        for number, size in enumerate((0, 125, 126, 127, 128, 65535, 65536, 65536), 1):
            yield whole(f"1.{section}.{number}", opcode, byte, size, 997 if number == 8 else 0)


def pings() -> Iterator[Conversation]:
    longest = b"\xfe" * 125
    for number, payload in enumerate((b"", HELLO, b"\x00\xff\xfe\xfd\xfc\xfb\x00\xff", longest), 1):
        yield valid(f"2.{number}", frame(PING, payload), pongs=(payload,))
    yield wrong("2.5", frame(PING, b"\xfe" * 126))
    yield valid("2.6", frame(PING, longest), pongs=(longest,), chop=1)
    yield valid("2.7", frame(PONG))
    yield valid("2.8", frame(PONG, b"unsolicited"))
    yield valid("2.9", frame(PONG, b"unsolicited"), frame(PING, b"ping"), pongs=(b"ping",))
    ten = tuple(b"payload-%d" % number for number in range(10))
    for number, chop in ((10, 0), (11, 1)):
        yield valid(f"2.{number}", *(frame(PING, payload) for payload in ten), pongs=ten, chop=chop)


def reserved() -> Iterator[Conversation]:
    hello, ping = frame(TEXT, HELLO), frame(PING)
    yield wrong("3.1", frame(TEXT, HELLO, reserved=1))
    yield wrong("3.2", hello, frame(TEXT, HELLO, reserved=2), ping)
    yield wrong("3.3", hello, frame(TEXT, HELLO, reserved=3), ping, chop=len(hello))
    yield wrong("3.4", hello, frame(TEXT, HELLO, reserved=4), ping, chop=1)
    yield wrong("3.5", frame(BINARY, b"\x00\xff\xfe", reserved=5))
    yield wrong("3.6", frame(PING, HELLO, reserved=6))
    yield wrong("3.7", frame(CLOSE, reserved=7))
    for section, first in ((1, 3), (2, 11)):
        yield wrong(f"4.{section}.1", frame(first))
        yield wrong(f"4.{section}.2", frame(first + 1, b"payload"))
        yield wrong(f"4.{section}.3", hello, frame(first + 2), ping)
        yield wrong(f"4.{section}.4", hello, frame(first + 3, HELLO), ping)
        yield wrong(f"4.{section}.5", hello, frame(first + 4, HELLO), ping, chop=1)


def fragmentation() -> Iterator[Conversation]:
    first, last, ping = frame(TEXT, b"fragment1", fin=False), frame(CONTINUATION, b"fragment2"), frame(PING, b"ping")
    yield wrong("5.1", frame(PING, b"fragment1", fin=False), last)
    yield wrong("5.2", frame(PONG, b"fragment1", fin=False), last)
    chops = (0, len(first), 1)
    for number, chop in enumerate(chops):
        yield valid(f"5.{3 + number}", first, last, chop=chop)
        yield valid(f"5.{6 + number}", first, ping, last, pongs=(b"ping",), chop=chop)
        yield wrong(f"5.{9 + number}", last, frame(TEXT, HELLO), chop=chop)
        yield wrong(f"5.{12 + number}", frame(CONTINUATION, b"nothing", fin=False), frame(TEXT, HELLO), chop=chop)
    yield wrong("5.15", first, last, frame(CONTINUATION, b"fragment3", fin=False), frame(TEXT, b"fragment4"))
    yield wrong("5.16", 2 * (frame(CONTINUATION, b"fragment1", fin=False) + first + last))
    yield wrong("5.17", 2 * (last + first + last))
    yield wrong("5.18", first, frame(TEXT, b"fragment2"))
    middle = frame(CONTINUATION, b"more", fin=False)
    for number, chop in ((19, 0), (20, len(first))):
        yield valid(f"5.{number}", first, middle, ping, middle, middle, frame(PING, b"second"), last,
                    pongs=(b"ping", b"second"), chop=chop)


def text(number: str, payload: bytes, size: int = 0) -> Conversation:
    """In fragments of `size` bytes, or whole."""
    sent = fragments(TEXT, payload, size or len(payload))
    try:
        payload.decode()
    except UnicodeDecodeError:
        return wrong(number, sent, code=INVALID_TEXT)
    return valid(number, sent)


def texts() -> Iterator[Conversation]:
    empty = frame(CONTINUATION, fin=False)
    yield valid("6.1.1", frame(TEXT))
    yield valid("6.1.2", frame(TEXT, fin=False), empty, frame(CONTINUATION))
    yield valid("6.1.3", frame(TEXT, fin=False), frame(CONTINUATION, b"middle", fin=False), frame(CONTINUATION))
    hello = "Hello-µ@ßöäüàá-UTF-8!!".encode()
    yield text("6.2.1", hello)
    yield text("6.2.2", hello, len("Hello-µ@ßöä".encode()))
    yield text("6.2.3", hello, 1)
    yield text("6.2.4", GREEK, 1)
    yield text("6.3.1", GREEK + b"\xed\xa0\x80edited")
    yield text("6.3.2", GREEK + b"\xed\xa0\x80edited", 1)
    # The server doesn't wait for the rest of a text that is wrong already.
    beyond = b"\xf4\x90\x80\x80"
    for number, size in ((1, 4), (2, 2)):
        part = frame(TEXT, GREEK, fin=False) + frame(CONTINUATION, beyond[:size], fin=False)
        yield wrong(f"6.4.{number}", part, code=INVALID_TEXT)
        part = frame(TEXT, GREEK + beyond + b"edited")[:-len(beyond[size:] + b"edited")]
        yield wrong(f"6.4.{number + 2}", part, code=INVALID_TEXT)
    for section, payloads in enumerate(sequences(), 5):
        for number, payload in enumerate(payloads, 1):
            yield text(f"6.{section}.{number}", payload)


def sequences() -> list[list[bytes]]:
    """Markus Kuhn's test of UTF-8 decoders. The first list belongs to section 6.5."""
    def surrogates(*codes: int) -> bytes:
        return b"".join(chr(code).encode("utf-8", "surrogatepass") for code in codes)

    lonely = [b"".join(bytes([byte, 0x20]) for byte in range(first, last)) for first, last in
              ((0xc0, 0xdf), (0xe0, 0xef), (0xf0, 0xf7), (0xf8, 0xfb), (0xfc, 0xfd))]
    cut = [b"\xc0", b"\xe0\x80", b"\xf0\x80\x80", b"\xf8\x80\x80\x80", b"\xfc\x80\x80\x80\x80",
           b"\xdf", b"\xef\xbf", b"\xf7\xbf\xbf", b"\xfb\xbf\xbf\xbf", b"\xfd\xbf\xbf\xbf\xbf"]
    planes = [chr(plane << 16 | low).encode() for plane in range(1, 17) for low in (0xfffe, 0xffff)]
    return [
        [b"hello$world", "hello¢world".encode(), "hello€world".encode(), "hello\U00024b62world".encode(), GREEK],
        list(accumulate(bytes([byte]) for byte in GREEK)),
        [b"\x00", b"\xc2\x80", b"\xe0\xa0\x80", b"\xf0\x90\x80\x80"],
        [b"\xf8\x88\x80\x80\x80", b"\xfc\x84\x80\x80\x80\x80"],
        [b"\x7f", b"\xdf\xbf", b"\xef\xbf\xbf", b"\xf4\x8f\xbf\xbf"],
        [b"\xf7\xbf\xbf\xbf", b"\xfb\xbf\xbf\xbf\xbf", b"\xfd\xbf\xbf\xbf\xbf\xbf"],
        [b"\xed\x9f\xbf", b"\xee\x80\x80", b"\xef\xbf\xbd", b"\xf4\x8f\xbf\xbf", b"\xf4\x90\x80\x80"],
        [b"\x80", b"\xbf", *(b"\x80\xbf\x80\xbf\x80\xbf"[:size] for size in range(2, 7)), bytes(range(0x80, 0xbf))],
        lonely,
        cut,
        [b"".join(cut)],
        [b"\xfe", b"\xff", b"\xfe\xfe\xff\xff"],
        [b"\xc0\xaf", b"\xe0\x80\xaf", b"\xf0\x80\x80\xaf", b"\xf8\x80\x80\x80\xaf", b"\xfc\x80\x80\x80\x80\xaf"],
        [b"\xc1\xbf", b"\xe0\x9f\xbf", b"\xf0\x8f\xbf\xbf", b"\xf8\x87\xbf\xbf\xbf", b"\xfc\x83\xbf\xbf\xbf\xbf"],
        [b"\xc0\x80", b"\xe0\x80\x80", b"\xf0\x80\x80\x80", b"\xf8\x80\x80\x80\x80", b"\xfc\x80\x80\x80\x80\x80"],
        [surrogates(code) for code in (0xd800, 0xdb7f, 0xdb80, 0xdbff, 0xdc00, 0xdf80, 0xdfff)],
        [surrogates(high, low) for high in (0xd800, 0xdb7f, 0xdb80, 0xdbff) for low in (0xdc00, 0xdfff)],
        [b"\xef\xbf\xbe", b"\xef\xbf\xbf", *planes],
        [chr(code).encode() for code in range(0xfff9, 0x10000)],
    ]


def closing() -> Iterator[Conversation]:
    hello, normal = frame(TEXT, HELLO), close(NORMAL)
    yield valid("7.1.1", hello)
    yield valid("7.1.2", normal)
    yield Conversation("7.1.3", normal + frame(PING), (NORMAL,))
    yield Conversation("7.1.4", normal + hello, (NORMAL,))
    yield Conversation("7.1.5", frame(TEXT, b"fragment1", fin=False) + normal + frame(CONTINUATION, b"x"), (NORMAL,))
    yield whole("7.1.6", TEXT, b"*", 256 * KIB)
    yield Conversation("7.3.1", frame(CLOSE), (NORMAL, 1005))
    yield wrong("7.3.2", frame(CLOSE, b"a"))
    yield Conversation("7.3.3", normal, (NORMAL,))
    yield Conversation("7.3.4", close(NORMAL, HELLO), (NORMAL,))
    yield Conversation("7.3.5", close(NORMAL, b"*" * 123), (NORMAL,))
    yield wrong("7.3.6", close(NORMAL, b"*" * 124))
    yield Conversation("7.5.1", close(NORMAL, GREEK + b"\xed\xa0\x80"), (PROTOCOL_ERROR, INVALID_TEXT))
    for number, code in enumerate(VALID_CODES, 1):
        yield Conversation(f"7.7.{number}", close(code), (NORMAL, code))
    for number, code in enumerate(INVALID_CODES, 1):
        yield wrong(f"7.9.{number}", close(code))
    for number, code in enumerate((5000, 65535), 1):  # undefined by the standard
        yield Conversation(f"7.13.{number}", close(code), (NORMAL, PROTOCOL_ERROR, code))


def limits() -> Iterator[Conversation]:
    for section, opcode, byte in ((0, TEXT, b"*"), (1, BINARY, b"\xfe")):
        for number, size in enumerate((64 * KIB, 256 * KIB, MIB, 4 * MIB, 8 * MIB, 16 * MIB), 1):
            yield whole(f"9.{1 + section}.{number}", opcode, byte, size)
        for number in range(1, 10):
            size = 64 << 2 * (number - 1)
            if size <= FRAME_BYTES_MAX:
                yield valid(f"9.{3 + section}.{number}", repeated(opcode, byte * size, 4 * MIB // size))
            else:
                sent = frame(opcode, byte * 64 * KIB, fin=False, size=size)
                yield wrong(f"9.{3 + section}.{number}", sent, code=TOO_BIG)
        for number in range(1, 7):
            yield whole(f"9.{5 + section}.{number}", opcode, byte, MIB, 32 << number)
        for number, size in enumerate((0, 16, 64, 256, KIB, 4 * KIB), 1):
            yield valid(f"9.{7 + section}.{number}", 1000 * frame(opcode, byte * size))
    yield valid("10.1.1", fragments(TEXT, b"*" * 64 * KIB, 1300))


def conversations() -> Iterator[Conversation]:
    for section in (framing, pings, reserved, fragmentation, texts, closing, limits):
        yield from section()
