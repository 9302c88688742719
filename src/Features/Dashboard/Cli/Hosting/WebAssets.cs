using System.Text;

namespace Orchestrator.Cli.Dashboard.Hosting;

/// <param name="IsImmutable">Its name holds a hash of its content.</param>
sealed record WebAsset(byte[] Content, string ContentType, bool IsGzipped, bool IsImmutable);

/// <summary>The files that Web/build.mjs has made, embedded in the program.</summary>
static class WebAssets
{
    /// <returns>Null if there is no such file.</returns>
    public static WebAsset? Find(string path, string nonce)
    {
        if (path == "/" && Read("/index.html") is { } page)
        {
            var html = Encoding.UTF8.GetString(page).Replace("{{nonce}}", nonce, StringComparison.Ordinal);
            return new(Encoding.UTF8.GetBytes(html), "text/html; charset=utf-8", IsGzipped: false, IsImmutable: false);
        }

        var type = Path.GetExtension(path) switch
        {
            ".js" => "text/javascript; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".svg" => "image/svg+xml",
            ".woff2" => "font/woff2",
            _ => "text/plain; charset=utf-8",
        };
        return Read(path + ".gz") is { } content ? new(content, type, IsGzipped: true, path != "/licenses.txt") : null;
    }

    static byte[]? Read(string path)
    {
        using var stream = typeof(WebAssets).Assembly.GetManifestResourceStream("dashboard" + path);
        if (stream is null)
            return null;
        var content = new byte[stream.Length];
        stream.ReadExactly(content);
        return content;
    }
}
