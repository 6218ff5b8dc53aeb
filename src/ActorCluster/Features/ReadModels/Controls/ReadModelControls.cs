using ActorCluster.Client;
using ActorCluster.Core;
using ActorCluster.Peers;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;

namespace ActorCluster.ReadModels;

/// <summary>
/// Shows and controls the read models of all members. Each call can throw <see cref="ActorClusterException"/>, with the code not_found,
/// conflict or unavailable. Safe for use by many threads at once.
/// </summary>
internal sealed class ReadModelControls
{
    private static readonly TimeSpan ReportWithin = ModelQuestion.Question.Timeout;
    private static readonly TimeSpan MoveWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(200);

    private readonly ReadModelParts _parts;

    internal ReadModelControls(ReadModelParts parts) => _parts = parts;

    /// <inheritdoc cref="ReadModelsClient.ListAsync"/>
    public Task<ReadModelReports> ListAsync(CancellationToken cancellationToken = default) =>
        AskAsync(ModelMove.None, null, cancellationToken);

    /// <inheritdoc cref="ReadModelsClient.GetAsync"/>
    public Task<ReadModelReports> GetAsync(string name, CancellationToken cancellationToken = default) =>
        AskAsync(ModelMove.None, name, cancellationToken);

    /// <summary>A change was rolled back if no member has the wanted declaration any more: this node's is then wanted again.</summary>
    internal async Task TakeBackAsync()
    {
        foreach (var state in _parts.Progress.Models.Where(state => state.IsSuperseded && state.Control!.Cluster == _parts.Owner))
        {
            var (name, before) = (state.Model.Name, state.Control);
            if (await GetAsync(name) is { Unreachable: [] } all
                && all.ReadModels.All(model => model.Declaration != before!.Declaration.Hash))
            {
                await new LocalControls(_parts).ChangeAsync(state, (database, control) =>
                    control == before ? control.Wanting(state.Declaration, ModelRecord.Find(database, name)) : control);
            }
        }
    }

    internal async Task<ReadModelReports> AskAsync(ModelMove move, string? name, CancellationToken cancellation)
    {
        var question = new ModelQuestion(_parts.ClusterId(), move, name, IsSharedDone: false);
        if (move == ModelMove.Skip)
        {
            question = question with { ChangeId = await EarliestFailedAsync(question with { Move = ModelMove.None }, cancellation) };
        }

        var own = await new LocalControls(_parts).AnswerAsync(question).WaitAsync(cancellation);
        if (own is { Code: ErrorCodes.Conflict } && move != ModelMove.Skip)
        {
            throw new ActorClusterException(own.Code, own.Error!);
        }

        question = question with { IsSharedDone = _parts.Store.IsShared && own is { Code: null, Models.Count: > 0 } };
        var within = move == ModelMove.None || question.IsSharedDone ? ReportWithin : MoveWithin;
        List<(NodeId Node, ModelAnswer? Answer)> all = [(_parts.Replica.Name, own), .. await AskPeersAsync(question, within, cancellation)];
        var answers = all.Select(each => each.Answer).OfType<ModelAnswer>().ToList();
        if (name is not null && !answers.Exists(answer => answer is { Code: null, Models.Count: > 0 }))
        {
            var refusal = answers.Find(answer => answer.Code is not null);
            throw new ActorClusterException(refusal?.Code ?? ErrorCodes.NotFound, refusal?.Error ?? $"there is no read model '{name}'");
        }

        var models = answers.SelectMany(answer => answer.Models)
            .OrderBy(model => model.Name, StringComparer.Ordinal).ThenBy(model => model.Node, StringComparer.Ordinal);
        var silent = all.Where(each => each.Answer is null or { Code: ErrorCodes.Unavailable }).Select(each => each.Node.Name);
        return new ReadModelReports([.. models], [.. silent]);
    }

    /// <summary>This node's read models that cannot be built again in full, each with the reason.</summary>
    internal async Task<IEnumerable<string>> DescribeLossesAsync()
    {
        var tables = _parts.Progress.Models.Select(state => state.Live.Record).OfType<ModelRecord>();
        var losses = await Task.WhenAll(tables.Select(async live => (live.Name, Why: await SourceLoss.Of(live).DescribeAsync(_parts))));
        return losses.Where(loss => loss.Why is not null).Select(loss => $"read model {loss.Name} ({loss.Why})");
    }

    /// <summary>Gives a copy that is under way some time.</summary>
    /// <returns>Why a member's tables forbid its removal; null if they do not.</returns>
    internal async Task<string?> ObjectionToRemovalAsync(NodeId leaving, TimeSpan patience)
    {
        var (question, time) = (new ModelQuestion(_parts.ClusterId(), ModelMove.None, null, IsSharedDone: false), _parts.Progress.Time);
        string? objection = null;
        for (var began = time.GetTimestamp(); ; await Task.Delay(LookAgain, time))
        {
            var peers = AskPeersAsync(question, ReportWithin, CancellationToken.None);
            var own = await new LocalControls(_parts).AnswerAsync(question);
            List<(NodeId Node, ModelAnswer? Answer)> all = [(_parts.Replica.Name, own), .. await peers];

            // A member that has just objected is only slow if it is silent now.
            objection = all.Contains((leaving, null)) ? objection : RemovalGuard.Objection(leaving, all);
            if (objection is null || time.GetElapsedTime(began) > patience)
            {
                return objection;
            }
        }
    }

    private Task<(NodeId Node, ModelAnswer? Answer)[]> AskPeersAsync(ModelQuestion question, TimeSpan within, CancellationToken token) =>
        _parts.Peers.AskOthersAsync(ModelQuestion.Question with { Timeout = within }, question).WaitAsync(token);

    /// <summary>A skip is repeated for a member that missed it. The others may stand at a later change by then, which must stay.</summary>
    private async Task<string> EarliestFailedAsync(ModelQuestion question, CancellationToken cancellation)
    {
        var peers = AskPeersAsync(question, MoveWithin, cancellation);
        var own = await new LocalControls(_parts).AnswerAsync(question).WaitAsync(cancellation);

        // A change that fails from now on is not meant. The release before would take null for any change.
        return (await peers).Select(peer => peer.Answer).Append(own).Select(answer => answer?.Failed).OfType<FailedChange>()
            .MinBy(failed => failed.Position)?.Id ?? "";
    }
}
