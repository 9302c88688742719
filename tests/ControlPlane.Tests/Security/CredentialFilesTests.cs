using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Tests.Store;

namespace Orchestrator.ControlPlane.Tests.Security;

public sealed class CredentialFilesTests : IDisposable
{
    readonly TempDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_secret_that_is_forgotten_while_it_is_read_is_whole_or_is_none()
    {
        var files = new CredentialFiles(_directory.Path);
        var forgetting = Task.Run(() =>
        {
            for (var i = 0; i < 2000; i++)
            {
                files.WriteSecret("secret", "whole");
                files.ForgetSecret("secret");
            }
        });
        var reading = Task.Run(() =>
        {
            while (!forgetting.IsCompleted) Assert.True(files.ReadSecret("secret") is null or "whole");
        });

        await Task.WhenAll(forgetting, reading);
    }
}
