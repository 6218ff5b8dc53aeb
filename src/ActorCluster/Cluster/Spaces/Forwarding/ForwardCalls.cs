using System.Text.Json;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces.Forwarding;

/// <summary>Asks the <see cref="ForwardSource"/> of the space that a rule copies from.</summary>
internal sealed class ForwardCalls(PlanView plans, SpaceAccess access)
{
    /// <summary>Returns the rule with its next position, and the operations that publish the events up to there.</summary>
    /// <exception cref="RelayException">The source cannot be reached, or refuses.</exception>
    /// <exception cref="ReadUnavailableException">The source is gone or not ready.</exception>
    public async Task<(ForwardRule Rule, Machine.Wire.Command Publishes)> AskAsync(ForwardRequest request, CancellationToken cancellation)
    {
        var name = request.Rule.SourceSpace;
        var source = name == Space.Default ? null : await plans.FindServedAsync(name, cancellation);
        if ((source?.Id ?? 0) != request.Rule.SourceId)
        {
            throw new RelayException($"space '{name}' was deleted");
        }

        using var call = access.Open(source, RelayProtocol.Events);
        await call.SendAsync(JsonSerializer.SerializeToUtf8Bytes(request));
        var rule = JsonSerializer.Deserialize<ForwardRule>((await call.RequireAsync(cancellation)).Span)!;
        return (rule, Machine.Wire.Command.Parser.ParseFrom((await call.RequireAsync(cancellation)).Span));
    }
}
