namespace Orchestrator.StoreHost;

/// <summary>
/// The processes that tests kill.
/// </summary>
static class Program
{
    static async Task<int> Main(string[] args)
    {
        switch (args)
        {
            case ["store-member", .. var rest]:
                await StoreMemberProgram.RunAsync(rest);
                return 0;
            default:
                Console.Error.WriteLine("usage: store-member ...");
                return 2;
        }
    }
}
