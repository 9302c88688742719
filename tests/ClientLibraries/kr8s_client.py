"""kr8s, through the steps of Program.cs. It pings its WebSockets, and closes one that sends no pong."""

import asyncio
import json
import sys

import kr8s.asyncio
from kr8s.asyncio.objects import Pod

NAME = "kr8s"


async def main(namespace: str, seconds: str) -> None:
    api = await kr8s.asyncio.api(namespace=namespace)
    events = api.watch("configmaps", namespace=namespace, field_selector=f"metadata.name={NAME}")

    async def apply_and_watch(value: str) -> None:
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": NAME}, "data": {"value": value}}
        async with api.call_api(
            "PATCH",
            url=f"configmaps/{NAME}",
            namespace=namespace,
            params={"fieldManager": NAME},
            headers={"Content-Type": "application/apply-patch+yaml"},
            content=json.dumps(body),
        ):
            pass
        kind, changed = await anext(events)
        print("watch", kind, changed.data["value"])

    await apply_and_watch("before")
    pod = await Pod.get("echo", namespace=namespace)
    async with pod.portforward(7000, local_port="auto") as port:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        result = await pod.exec(["sh", "-c", f"sleep {seconds}; echo awake; exit 3"], check=False)
        print("exec", result.stdout.decode().strip(), result.returncode)
        writer.write(b"ping\n")
        print("forward", (await reader.readline()).decode().strip())
        writer.close()
    await apply_and_watch("after")


asyncio.run(main(*sys.argv[1:]))
