using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Syntax;
using Orchestrator.Model.Configuration;

namespace Orchestrator.Compose.Conversion;

/// <summary>
/// Collects a service's Secret: the values of its env files and, under <c>orch deploy</c>, all that variables filled in.
/// Everyone who may view a namespace can read its pod templates.
/// </summary>
sealed partial class PrivateValues(PodDraft pod)
{
    /// <summary>Of the variables that hold words of commands.</summary>
    public const string WordPrefix = "COMPOSE_ARGUMENT_";

    readonly JsonObject _secret = [];
    int _words;

    /// <summary>
    /// The running container, if its image stays. What it shows already moves to the Secret only when the pods are
    /// replaced anyway, so taking over a running application restarts nothing.
    /// </summary>
    JsonNode? Running =>
        field ??= pod
            .Project.LiveOf(pod.Service)
            .Where(each => each.Kind == pod.Service.Kind)
            .Select(each =>
                ProjectChanges.WrittenTemplateOf(ProjectChanges.AppliedOf(each))?["spec"]?["containers"]?[0]
            )
            .FirstOrDefault(container =>
                (string?)container?["image"]
                == (pod.Project.Target.Images.GetValueOrDefault(pod.Service.Name) ?? pod.Source["image"].Text)
            );

    /// <returns>False if it belongs into the pod template.</returns>
    public bool TryAdd(Setting variable, string value)
    {
        var isOfFile = variable.Node?.Tag == Schema.EnvFileTag;
        if (!pod.Service.IsLegacy && SwarmTemplates.IsIn(value))
            return false;
        var isPrivate =
            (isOfFile && VariableName().IsMatch(variable.Name))
            || (
                pod.Project.Target.IsForDeploy
                && (isOfFile || UsesIn(variable).Any())
                && KeyName().IsMatch(variable.Name)
                && Running
                    ?["env"]?.AsArray()
                    .Any(each =>
                        (string?)each?["name"] == variable.Name && $"{each?["value"]}" == PodDraft.Literal(value)
                    ) != true
            );
        if (isPrivate)
            _secret[variable.Name] = Encoded(value);
        return isPrivate;
    }

    /// <summary>For <c>command</c> and <c>args</c>, where the node expands references to variables.</summary>
    public JsonArray? Words(Setting words) =>
        Json.Strings(
            words.Items.Select(word =>
                IsPrivate(word, Running?["command"], Running?["args"]) ? $"$({Add(word)})" : Literal(word)
            )
        );

    /// <summary>The command of a health check. The node expands no Secret there, so a shell has to.</summary>
    /// <returns>Null if it has nothing private.</returns>
    public JsonArray? Check(Setting test)
    {
        var words = test.Items.Skip(1).ToList();
        if (!words.Exists(word => IsPrivate(word, Running?["readinessProbe"]?["exec"]?["command"])))
            return null;
        var quoted = string.Join(' ', words.Select(word => $"\"${Add(word)}\""));
        return Json.Strings("/bin/sh", "-c", $"{(test.Texts[0] == "CMD" ? "exec" : "eval")} {quoted}");
    }

    public void Write()
    {
        if (_secret.Count == 0)
            return;
        var name = $"{pod.Service.ObjectName}.env";
        pod.Project.Manifests.Add(
            Secret.KindName,
            name,
            pod.Source["environment"],
            pod.Service.Name,
            Json.Object(("data", _secret))
        );
        pod.Container.Set(("envFrom", Json.List(Json.Object(("secretRef", Json.Object(("name", name)))))));
    }

    static string Literal(Setting word) => PodDraft.Literal(word.Node.Text() ?? "");

    static string Encoded(string value) => Convert.ToBase64String(Encoding.UTF8.GetBytes(value));

    IEnumerable<VariableUse> UsesIn(Setting value) =>
        value.Node is null ? [] : pod.Project.Project.VariableUses[value.Node.Place];

    /// <summary>A command that was one string has one place for all its words. A port is no secret.</summary>
    bool IsPrivate(Setting word, params JsonNode?[] shown) =>
        word.Text is { } text
        && UsesIn(word)
            .Any(use =>
                use.Value is { Length: > 0 } value
                && !ushort.TryParse(value, out _)
                && (text.Contains(value, StringComparison.Ordinal) || value.Contains(text, StringComparison.Ordinal))
            )
        && !shown.Any(words => words?.AsArray().Any(each => (string?)each == Literal(word)) == true);

    string Add(Setting word)
    {
        var name = $"{WordPrefix}{++_words}";
        _secret[name] = Encoded(word.Node.Text() ?? "");
        return name;
    }

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]{0,252}\z")]
    private static partial Regex VariableName();

    [GeneratedRegex(@"^[A-Za-z_][-.A-Za-z0-9_]{0,252}\z")]
    private static partial Regex KeyName();
}
