namespace ActorCluster.Core.Workflows.Rules;

/// <summary>A worker's response to a turn, sorted into its parts. Of several ends, statuses or spans, the last one counts.</summary>
internal sealed class TurnResponse
{
    public TurnResponse(IReadOnlyList<WorkflowEvent> response, long nowUnixMs)
    {
        for (var i = 0; i < response.Count; i++)
        {
            var item = response[i];
            switch (item)
            {
                case { IsAction: true }:
                    Actions.Add(item with { AtUnixMs = nowUnixMs });
                    break;
                case { Kind: WorkflowEventKind.Ended or WorkflowEventKind.Continued }:
                    End = item;
                    break;
                case { Kind: WorkflowEventKind.CarriedOver }:
                    CarriedOver.Add(item);
                    break;
                case { Kind: WorkflowEventKind.Looked }:
                    Looks.Add(item);
                    break;
                case { Kind: WorkflowEventKind.CustomStatus }:
                    CustomStatus = item;
                    break;
                case { Kind: WorkflowEventKind.TraceSpan }:
                    TraceSpan = item;
                    break;
            }
        }
    }

    public List<WorkflowEvent> Actions { get; } = [];

    /// <summary>The external events for the next execution.</summary>
    public List<WorkflowEvent> CarriedOver { get; } = [];

    /// <summary>See <see cref="StateWaits"/>.</summary>
    public List<WorkflowEvent> Looks { get; } = [];

    /// <summary>The end of the instance, or its continue-as-new.</summary>
    public WorkflowEvent? End { get; }

    public WorkflowEvent? CustomStatus { get; }

    public WorkflowEvent? TraceSpan { get; }
}
