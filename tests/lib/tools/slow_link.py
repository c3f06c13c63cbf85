# SPDX-License-Identifier: MIT
"""A slow network between a client and its servers."""

import asyncio
import collections
import contextlib
import threading

from tools.servers import HOST


class Link:
    """A proxy that delays every byte by half of RTT_MS in each direction.  Connecting takes no time."""

    def __init__(self, rtt_ms):
        self.delay = rtt_ms / 2000
        self.trips = collections.Counter()  # by port: writes that are a client's first, or follow a reply
        self.loop = asyncio.new_event_loop()
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    def to(self, port):
        """Return another port, which leads to PORT."""

        async def serve(reader, writer):
            is_waiting = False

            def sent():
                nonlocal is_waiting
                self.trips[port] += not is_waiting
                is_waiting = True

            def answer(data):
                nonlocal is_waiting
                is_waiting = False
                writer.write(data)

            with contextlib.closing(writer), contextlib.suppress(ConnectionError):
                far_reader, far_writer = await asyncio.open_connection(HOST, port)
                await asyncio.gather(
                    self.carry(reader, far_writer, far_writer.write, sent), self.carry(far_reader, writer, answer))

        listener = asyncio.run_coroutine_threadsafe(asyncio.start_server(serve, HOST, 0), self.loop).result()
        return listener.sockets[0].getsockname()[1]

    async def carry(self, reader, writer, deliver, on_read=lambda: None):
        with contextlib.suppress(ConnectionError):
            while data := await reader.read(1 << 16):
                on_read()
                self.loop.call_later(self.delay, deliver, data)
        await asyncio.sleep(self.delay)
        writer.close()
