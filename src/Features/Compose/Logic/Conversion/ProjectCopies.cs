using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Orchestrator.Manifests.Files;
using Orchestrator.Model.Configuration;

namespace Orchestrator.Compose.Conversion;

/// <summary>Takes mounted project files to the nodes: small ones in a ConfigMap or Secret, others in an image.</summary>
static class ProjectCopies
{
    /// <summary>One mount in an object, which is stored twice (as applied, and live) within 1.5 MiB, in base64.</summary>
    public const int MaxInlineBytes = 512 << 10;

    /// <summary>Each is also a line of the pod template.</summary>
    const int MaxInlineFiles = 256;

    /// <summary>All mounts of a project in objects, which are applied in one transaction of at most 10 MiB.</summary>
    const int MaxProjectInlineBytes = 2 << 20;

    /// <summary>One mount in an image. Each start of a container copies it.</summary>
    const long MaxBytes = 1L << 30;

    const int MaxFiles = 100_000;

    /// <summary>Of one mount in an image. Each is a Secret and a mount of its own.</summary>
    const int MaxPrivateFiles = 32;

    const UnixFileMode Permissions = (UnixFileMode)0b111_111_111;

    public static void Mount(PodDraft pod, Setting mount, string path, FileEntry entry, bool readOnly)
    {
        var shown = pod.Project.Files.Display(path);
        var found = Walk(pod.Project.Files.Reader, new("", path, entry)).Take(MaxFiles + 1).ToList();
        var bytes = BytesOf(found);
        if (entry.Kind == FileKind.Special)
        {
            mount.Error($"{shown} is a socket, pipe or device, which can't be copied to the cluster");
            return;
        }

        if (found.Count > MaxFiles || bytes > MaxBytes)
        {
            mount.Error(
                $"{shown} has more than {MaxFiles:N0} files or 1 GiB; put it into the image, or use a named volume"
            );
            return;
        }

        if (found.RemoveAll(each => each.Entry.Kind == FileKind.Special) > 0)
            mount.Warn($"the sockets, pipes and devices in {shown} are not copied");
        if (bytes <= MaxInlineBytes && pod.Project.InlineBytes + bytes <= MaxProjectInlineBytes && FitsObject(found))
        {
            pod.Project.InlineBytes += bytes;
            InObject(pod, mount, Volumes.TargetOf(mount), found, readOnly);
            return;
        }

        // Whoever may pull an image need not be a reader of Secrets, and nodes keep their copies.
        var secret = pod.Service.IsLegacy ? [] : PrivateAmong(found);
        if (!FitSecrets(secret))
        {
            mount.Error(
                $"{shown} has more than {MaxPrivateFiles} private files or {MaxInlineBytes >> 10} KiB of them, such as {pod.Project.Files.Display(secret[0].Source)}, "
                    + "and those go into no image; make them readable by all, or use a named volume"
            );
            return;
        }

        var target = Volumes.TargetOf(mount);
        if (secret is [{ Path: "" }])
        {
            InObject(pod, mount, target, secret, readOnly);
            return;
        }

        var volume = pod.Mount(mount, target, ("emptyDir", []), readOnly);
        pod.Copy(volume, $"{FilesImage.Directory}/{volume}");
        pod.ImageFiles.AddRange(
            found.Select(each =>
                each with
                {
                    Path = SlashPath.Join(volume, each.Path),
                    IsMountPoint = secret.Contains(each),
                }
            )
        );
        foreach (var file in secret)
            InObject(pod, mount, SlashPath.Join(target, file.Path), [file], readOnly);
        if (pod.Project.Target.Cluster is null)
            mount.Warn(
                $"{shown} fits no ConfigMap, so it goes into an image; {(pod.Project.Binds.IsWritten(path) ? "add :ro and " : "")}run `orch compose build` before you apply these manifests"
            );
    }

    public static bool IsTooLarge(IFileReader reader, string path, FileEntry entry) =>
        Walk(reader, new("", path, entry)).Take(MaxFiles + 1).ToList() is var found
        && (
            found.Count > MaxFiles
            || found.Sum(each => each.Entry.Length) > MaxBytes
            || !(FitSecrets(PrivateAmong(found)) || (FitsObject(found) && BytesOf(found) <= MaxInlineBytes))
        );

    static List<MountedFile> PrivateAmong(List<MountedFile> found) =>
        found.FindAll(each => each.Entry.Kind == FileKind.File && IsPrivate(each));

    static bool FitSecrets(List<MountedFile> files) =>
        files.Count <= MaxPrivateFiles && BytesOf(files) <= MaxInlineBytes;

    static long BytesOf(List<MountedFile> found) =>
        found.Where(each => each.Entry.Kind == FileKind.File).Sum(each => each.Entry.Length);

    /// <summary>Follows no link, and leaves out Git's own data.</summary>
    static IEnumerable<MountedFile> Walk(IFileReader reader, MountedFile top)
    {
        Stack<MountedFile> pending = new([top]);
        while (pending.TryPop(out var next))
        {
            yield return next;
            if (next.Entry.Kind != FileKind.Directory)
                continue;
            foreach (
                var name in reader
                    .List(next.Source)
                    .Where(name => name != ".git")
                    .OrderDescending(StringComparer.Ordinal)
            )
            {
                var source = SlashPath.Join(next.Source, name);
                var entry = reader.Stat(source) ?? throw new IOException($"{source} is gone, or its name is not UTF-8");
                pending.Push(new(SlashPath.Join(next.Path, name), source, entry));
            }
        }
    }

    /// <summary>An object holds only regular files, so no links and no empty directories.</summary>
    static bool FitsObject(List<MountedFile> found) =>
        found.Count <= MaxInlineFiles
        && found.TrueForAll(each =>
            !each.Path.StartsWith("..", StringComparison.Ordinal)
            && (
                each.Entry.Kind == FileKind.File
                || (
                    each.Entry.Kind == FileKind.Directory
                    && found.Exists(other => SlashPath.GetDirectoryName(other.Path) == each.Path)
                )
            )
        );

    static void InObject(PodDraft pod, Setting mount, string target, List<MountedFile> found, bool readOnly)
    {
        var isFile = found[0].Entry.Kind == FileKind.File;
        var files = found.FindAll(each => each.Entry.Kind == FileKind.File);
        // Who may read ConfigMaps should not get a key or a .env by the way.
        var isSecret = files.Exists(IsPrivate);
        OrderedDictionary<string, byte[]> contents = [];
        List<JsonNode?> items = [];
        foreach (var file in files)
        {
            var key = KeyOf(isFile ? Path.GetFileName(file.Source) : file.Path);
            contents[key] = pod.Project.Files.Read(file.Source, MaxInlineBytes, mount.Place, mount.Path) ?? [];
            items.Add(
                Json.Object(
                    ("key", key),
                    ("path", isFile ? key : file.Path),
                    ("mode", (int)(file.Entry.Mode & Permissions))
                )
            );
        }

        var name =
            $"{pod.Service.ObjectName}.{ComposeNames.ObjectName(Path.GetFileName(target))}-{ComposeNames.Hash(target)}";
        var kind = isSecret ? Secret.KindName : ConfigMap.KindName;
        pod.Project.Manifests.Add(kind, name, mount, pod.Service.Name, Data(kind, contents));
        pod.Copy(pod.Mount(mount, target, Source(kind, name, items), readOnly, isFile ? contents.GetAt(0).Key : null));
    }

    static bool IsPrivate(MountedFile file) =>
        !file.Entry.Mode.HasFlag(UnixFileMode.OtherRead) || HasPrivateName(file.Source);

    public static bool HasPrivateName(string path) =>
        Path.GetFileName(path).StartsWith(".env", StringComparison.Ordinal)
        || Path.GetExtension(path) is ".env" or ".key" or ".pem";

    static string KeyOf(string path) =>
        path.Length <= 200
        && !path.StartsWith("..", StringComparison.Ordinal)
        && path.All(each => char.IsAsciiLetterOrDigit(each) || each is '.' or '_' or '-')
            ? path
            : $"{ComposeNames.ObjectName(path)}-{ComposeNames.Hash(path, 12)}";

    /// <summary>The source of a pod's volume that shows a ConfigMap or Secret.</summary>
    public static (string, JsonObject) Source(string kind, string name, IEnumerable<JsonNode?> items) =>
        kind == Secret.KindName
            ? ("secret", new JsonObject().Set(("secretName", name), ("items", Json.List(items))))
            : ("configMap", new JsonObject().Set(("name", name), ("items", Json.List(items))));

    /// <summary>The fields of a ConfigMap or Secret with these files.</summary>
    public static JsonObject? Data(string kind, IEnumerable<KeyValuePair<string, byte[]>> contents)
    {
        var isText = contents.ToLookup(each => kind == ConfigMap.KindName && IsPlainText(each.Value));
        return Json.Object(
            (
                "data",
                Json.Map(
                    isText[true].Select(each => KeyValuePair.Create(each.Key, Encoding.UTF8.GetString(each.Value)))
                )
            ),
            (
                kind == Secret.KindName ? "data" : "binaryData",
                Json.Map(
                    isText[false].Select(each => KeyValuePair.Create(each.Key, Convert.ToBase64String(each.Value)))
                )
            )
        );
    }

    /// <summary>Whether it stays readable as text, and is no longer in JSON than in base64 if it is large.</summary>
    static bool IsPlainText(byte[] bytes) =>
        bytes.Length <= 64 << 10
        && Utf8.IsValid(bytes)
        && !Encoding
            .UTF8.GetString(bytes)
            .Any(each =>
                each is '\ufeff' or '\u2028' or '\u2029' || (char.IsControl(each) && each is not ('\n' or '\t'))
            );
}
