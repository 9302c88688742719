using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Aggregation;

/// <summary>Validates APIServices.</summary>
sealed class ApiServicePlugin : IAdmissionPlugin
{
    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (write is { Operation: Create or Update, Key.Kind: ApiService.KindName })
            draft.ReportNew(write, each => ApiService.Of(each).Problems);
        return write;
    }
}
