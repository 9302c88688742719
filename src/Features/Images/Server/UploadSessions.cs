using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.ServerCore;

namespace Orchestrator.Registry;

/// <summary>An upload that takes several requests. One of them works on it at a time.</summary>
sealed class UploadSession(string id, string repository, IncomingBlob blob)
{
    int _isBusy;

    public string Id => id;

    public string Repository => repository;

    public IncomingBlob Blob => blob;

    /// <summary>A timestamp of the clock.</summary>
    public long LastUsed { get; set; }

    public bool TryEnter() => Interlocked.Exchange(ref _isBusy, 1) == 0;

    public void Exit() => Volatile.Write(ref _isBusy, 0);
}

/// <summary>The unfinished uploads on this server. They end with the process.</summary>
sealed class UploadSessions : IDisposable
{
    const int MaxSessions = 1000;

    static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(15);

    /// <summary>Clients abandon the session that a failed mount opens, so a full table makes room sooner.</summary>
    static readonly TimeSpan IdleTimeoutWhenFull = TimeSpan.FromMinutes(1);

    readonly ConcurrentDictionary<string, UploadSession> _open = new();
    readonly BlobFiles _files;
    readonly TimeProvider _clock;
    readonly string _server;
    readonly ITimer _expiry;

    public UploadSessions(BlobFiles files, ControlPlaneOptions options, TimeProvider clock)
    {
        (_files, _clock, _server) = (files, clock, options.ServerName);
        _expiry = clock.CreateTimer(_ => Expire(IdleTimeout), null, IdleTimeout, IdleTimeout / 3);
    }

    public long TotalBytes => _open.Sum(each => each.Value.Blob.Length);

    /// <summary>The server that has an upload; null for a malformed id.</summary>
    public static string? ServerOf(string id) =>
        id.Split('.') is [_, var server] && Base64Url.IsValid(server)
            ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(server))
            : null;

    /// <exception cref="RegistryException">There are too many.</exception>
    public UploadSession Start(string repository)
    {
        if (_open.Count >= MaxSessions)
            Expire(IdleTimeoutWhenFull);
        if (_open.Count >= MaxSessions)
            throw new RegistryException(429, "TOOMANYREQUESTS", $"this server has {MaxSessions} unfinished uploads")
            {
                RetryAfterSeconds = 10,
            };
        var server = Base64Url.EncodeToString(Encoding.UTF8.GetBytes(_server));
        var id = $"{RandomNumberGenerator.GetHexString(32, lowercase: true)}.{server}";
        return _open[id] = new(id, repository, new IncomingBlob(_files)) { LastUsed = _clock.GetTimestamp() };
    }

    public UploadSession? Find(string repository, string id) =>
        _open.GetValueOrDefault(id) is { } session && session.Repository == repository ? session : null;

    public void Release(UploadSession session)
    {
        session.LastUsed = _clock.GetTimestamp();
        if (_open.ContainsKey(session.Id)) // nobody enters one that has ended
            session.Exit();
    }

    /// <summary>The caller holds the session's lock.</summary>
    public void End(UploadSession session)
    {
        if (_open.TryRemove(session.Id, out _))
            session.Blob.Dispose();
    }

    public void Dispose() => _expiry.Dispose();

    void Expire(TimeSpan idle)
    {
        foreach (var (_, session) in _open)
        {
            try
            {
                if (_clock.GetElapsedTime(session.LastUsed) > idle && session.TryEnter())
                    End(session);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // A timer must not end the process. The next start removes the file.
            }
        }
    }
}
