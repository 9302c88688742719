namespace Orchestrator.Contracts;

/// <summary>Lets a test run the daemons with the core alone.</summary>
public static class ModuleSwitch
{
    public static bool IsOff => Environment.GetEnvironmentVariable("ORCH_TEST_WITHOUT_MODULES") == "1";
}
