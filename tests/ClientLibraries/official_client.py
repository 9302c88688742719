"""The official Python client, through the steps of Program.cs."""

import sys

from kubernetes import client, config, dynamic, stream, watch

NAME = "python"
namespace, seconds = sys.argv[1:]
config.load_kube_config()
maps = dynamic.DynamicClient(client.ApiClient()).resources.get(api_version="v1", kind="ConfigMap")
events = watch.Watch().stream(
    client.CoreV1Api().list_namespaced_config_map,
    namespace,
    field_selector=f"metadata.name={NAME}",
    timeout_seconds=600,  # without it, the client hides a broken watch by reconnecting
)


def apply_and_watch(value: str) -> None:
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": NAME}, "data": {"value": value}}
    maps.server_side_apply(body=body, namespace=namespace, field_manager=NAME)
    event = next(events)
    print("watch", event["type"], event["object"].data["value"])


apply_and_watch("before")
forward = stream.portforward(client.CoreV1Api().connect_get_namespaced_pod_portforward, "echo", namespace, ports="7000")
command = stream.stream(
    client.CoreV1Api().connect_get_namespaced_pod_exec,
    "echo",
    namespace,
    command=["sh", "-c", f"sleep {seconds}; echo awake; exit 3"],
    stdout=True,
    _preload_content=False,
)
command.run_forever()
print("exec", command.read_stdout().strip(), command.returncode)
connection = forward.socket(7000)
connection.sendall(b"ping\n")
print("forward", connection.makefile().readline().strip())
apply_and_watch("after")
