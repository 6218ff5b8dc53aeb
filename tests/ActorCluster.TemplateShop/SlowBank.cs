#if !BASELINE
namespace ActorCluster.TemplateShop;

/// <summary>The template's bank, whose charges take some time. A baseline lacks it, because the method differs between releases.</summary>
internal sealed class SlowBank(TimeSpan latency) : Bank
{
    /// <summary>Without a latency, the template's own bank.</summary>
    public static Bank With(TimeSpan latency) => latency > TimeSpan.Zero ? new SlowBank(latency) : new Bank();

    public override async Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
    {
        await Task.Delay(latency, stop);
        return await base.ChargeAsync(idempotencyKey, total, stop);
    }
}
#endif
