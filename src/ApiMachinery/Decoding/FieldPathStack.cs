using System.Text;

namespace Orchestrator.ApiMachinery.Decoding;

/// <summary>The position of a decoder in its input. It becomes a string only when something is reported.</summary>
sealed class FieldPathStack
{
    /// <summary>Keeps a huge map key out of error messages and Warning headers.</summary>
    const int MaxNameLength = 512;

    readonly List<(string? Name, int Index)> _segments = new(16);

    public int Depth => _segments.Count;

    public void Push(string name) => _segments.Add((name, 0));

    public void Push(int index) => _segments.Add((null, index));

    public void Pop() => _segments.RemoveAt(_segments.Count - 1);

    /// <summary>As upstream's strict decoding errors have it: <c>spec.containers[0].name</c>.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (var (name, index) in _segments)
        {
            if (name is null)
                text.Append('[').Append(index).Append(']');
            else
                text.Append(text.Length == 0 ? "" : ".").Append(name.Length > MaxNameLength ? "..." : name);
        }

        return text.ToString();
    }
}
