using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.Compose.Conversion;

/// <summary>Converts who a container is and what it may do. A restriction that can't be kept is an error.</summary>
static class SecuritySettings
{
    public static void Convert(PodDraft pod)
    {
        var source = pod.Source;
        var isPrivileged = source["privileged"].IsTrue;
        var context = new JsonObject().Set(
            ("privileged", Json.Flag(isPrivileged)),
            // Docker's default, which sudo and set-uid programs need.
            ("allowPrivilegeEscalation", true),
            ("readOnlyRootFilesystem", Json.Flag(source["read_only"].IsTrue)),
            (
                "capabilities",
                Json.Object(("add", Capabilities(source["cap_add"])), ("drop", Capabilities(source["cap_drop"])))
            )
        );
        User(pod, context);
        foreach (var option in source["security_opt"].Items)
            SecurityOption(option, context, isPrivileged);
        pod.Container["securityContext"] = context;
        var sysctls = source["sysctls"]
            .Entries.Select(each => Json.Object(("name", each.Name), ("value", each.Text ?? "")));
        pod.Spec.Set(
            (
                "securityContext",
                Json.Object(
                    ("supplementalGroups", Json.List(source["group_add"].Items.Select(Group))),
                    ("sysctls", Json.List(sysctls))
                )
            ),
            ("hostPID", Json.Flag(source["pid"].Text == "host")),
            ("hostIPC", Json.Flag(source["ipc"].Text == "host")),
            ("runtimeClassName", source["runtime"].Text is not (null or "runc") and var runtime ? runtime : null)
        );
        if (source["pid"].Text is not (null or "host"))
            source["pid"].Warn("has no effect: services can't share their processes");
        if (source["ipc"].Text is not (null or "host" or "private" or "shareable"))
            source["ipc"].Warn("has no effect: the container has an IPC namespace of its own");
        if (source["cgroup"].Text is not (null or "private"))
            source["cgroup"].Warn("has no effect: the container has a cgroup namespace of its own");
        if (source["userns_mode"].Text is not (null or "host"))
            source["userns_mode"].Error("only host is supported; remove this to run with the node's user ids");
        if (
            string.Join(
                ',',
                source["devices"].Items.Select(device => Device(pod, device, isPrivileged)).OfType<string>()
            )
            is [_, ..] devices
        )
            pod.Annotations[NodeAccess.Devices] = devices;
    }

    static JsonArray? Capabilities(Setting names) =>
        Json.Strings(
            names
                .Texts.Select(name => name.ToUpperInvariant())
                .Select(name => name.StartsWith("CAP_", StringComparison.Ordinal) ? name[4..] : name)
        );

    static void User(PodDraft pod, JsonObject context)
    {
        if (pod.Source["user"] is not { Text: { } text } user)
            return;
        var parts = text.Split(':');
        if (parts is not ([_] or [_, _]) || (parts[0].Length == 0 && text != ":"))
        {
            user.Error("expected USER or USER:GROUP");
            return;
        }

        // "${UID}:${GID}" without these variables is root in Docker too.
        var (uid, gid) = (parts[0].Length == 0 ? 0 : Id(parts[0]), parts is [_, [_, ..] group] ? Id(group) : null);
        if (uid is not null && (gid is not null || parts is [_] or [_, ""]))
        {
            context.Set(("runAsUser", uid), ("runAsGroup", gid));
            return;
        }

        pod.Annotations[ContainerAnnotations.User] = text.TrimEnd(':');
        // Where the annotation means nothing, the container must not run as root instead.
        context.Set(("runAsNonRoot", Json.Flag(uid != 0)));
    }

    static int? Id(string text) =>
        text == "root" ? 0
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id
        : null;

    static JsonNode? Group(Setting group)
    {
        var id = Id(group.Text ?? "");
        if (id is null)
            group.Warn("has no effect: give the group's number instead of its name");
        return id;
    }

    static void SecurityOption(Setting option, JsonObject context, bool isPrivileged)
    {
        switch ((option.Text ?? "").Split([':', '='], 2, StringSplitOptions.TrimEntries))
        {
            case ["no-new-privileges"] or ["no-new-privileges", "true"]:
                if (isPrivileged)
                    option.Error("can't be combined with privileged");
                else
                    context["allowPrivilegeEscalation"] = false;
                break;
            case ["no-new-privileges", "false"] or ["label", "disable"] or ["seccomp", "builtin"]:
                break;
            case ["seccomp", "unconfined"]:
                context["seccompProfile"] = Json.Object(("type", "Unconfined"));
                break;
            case ["apparmor", "unconfined"]:
                context["appArmorProfile"] = Json.Object(("type", "Unconfined"));
                break;
            case ["apparmor", "docker-default"]:
                context["appArmorProfile"] = Json.Object(("type", "RuntimeDefault"));
                break;
            case ["apparmor", var profile]:
                context["appArmorProfile"] = Json.Object(("type", "Localhost"), ("localhostProfile", profile));
                break;
            case ["label", var label]
                when label.Split([':', '='], 2) is [("user" or "role" or "type" or "level") and var part, var value]:
                (context["seLinuxOptions"] ??= new JsonObject())[part] = value;
                break;
            case ["systempaths", "unconfined"]:
                option.Warn("has no effect: use privileged: true");
                break;
            default:
                option.Error("this restriction is not supported; remove it to run with the default confinement");
                break;
        }
    }

    /// <returns>Its entry for <see cref="NodeAccess.Devices"/>; null if it needs none.</returns>
    static string? Device(PodDraft pod, Setting device, bool isPrivileged)
    {
        var (path, target, access) = (
            device["source"].Text,
            device["target"].Text,
            device["permissions"].Text ?? "rwm"
        );
        if (NodeAccess.IsDeviceAccess(target))
            (target, access) = (path, target); // SOURCE:PERMISSIONS
        if (path is not ['/', ..])
            device.Warn("has no effect: name the device by its path");
        else if (!NodeAccess.IsDeviceAccess(access))
            device.Error("its permissions must have the letters r, w and m");
        else if (!isPrivileged || (target ?? path) != path)
        {
            var volume = pod.Mount(device, target ?? path, ("hostPath", new() { ["path"] = path }), readOnly: false);
            return isPrivileged ? null : $"{volume}={access}";
        }

        return null;
    }
}
