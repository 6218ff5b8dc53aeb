using ActorCluster.Core.Records;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>A restriction that ends unless it is renewed: an <see cref="Overrun"/>, or with lease 0 an absent worker's limits.</summary>
internal readonly record struct LimitClaim(WorkToken Token, long Renewals)
{
    public static LimitClaim Of(Overrun overrun) => new(overrun.Token, overrun.Renewals);

    public static LimitClaim OfAbsent(long worker) => new(new(worker, Lease: 0), Renewals: 0);
}

/// <summary>The leader has seen these claims unchanged for too long. It has no effect on one that was renewed after all.</summary>
internal sealed record ExpireClaims(IReadOnlyList<LimitClaim> Claims) : WorkflowOperation
{
    public static ExpireClaims Read(ref CompactReader reader) =>
        new(reader.List(static (ref from) => new LimitClaim(new(from.Number(), from.Number()), from.Number())));

    public static void Write(RecordWriter writer, ExpireClaims expiry) =>
        writer.List(expiry.Claims, static (to, claim) => to.Numbers(claim.Token.Worker, claim.Token.Lease, claim.Renewals));

    protected override int Change(WorkflowStore workflows)
    {
        var overruns = workflows.Work.Overruns;
        var silent = Claims.Where(claim => overruns.Find(claim.Token)?.Renewals == claim.Renewals).ToList();
        silent.ForEach(claim => overruns.End(claim.Token));

        var gone = Claims.Intersect(workflows.Declarations.Absent.Select(LimitClaim.OfAbsent)).ToList();
        workflows.Declarations.Withdraw(gone.Select(claim => claim.Token.Worker));
        return silent.Count + gone.Count;
    }
}
