using ActorCluster.Admission;
using ActorCluster.Audit;
using ActorCluster.Backups;
using ActorCluster.Client.Administration;
using ActorCluster.Core.Spaces;
using Akka.Event;
using static ActorCluster.Spaces.Recovery.Refounding;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Spaces.Recovery;

/// <summary>Restores a space from a backup. A refusal is a <see cref="CommandFailedException"/>.</summary>
internal sealed class SpaceRestorer(
    PlanView plans, SeedFiles seeds, GroupRetirement retirement, Refounding refounding, PauseView pause, FormatGate formats,
    ILoggingAdapter logger)
{
    private const int UploadPieceBytes = 64 << 10;

    /// <summary>Null without an archive.</summary>
    public LastUpload? LastUpload { get; init; }

    public async Task RestoreAsync(string name, Stream backup, SpaceRestoreOptions options, CancellationToken cancellation)
    {
        var plan = await plans.ReadAsync(Consistency.Linearizable, cancellation);
        var replaced = options.Replace ? plan.Find(name) : null;
        var settings = refounding.SettingsOf(
            name, options.Replicas ?? replaced?.ReplicaCount ?? 3, options.QuotaBytes ?? replaced?.QuotaBytes ?? 0);
        using (var draft = seeds.Begin())
        {
            var refound = new RefoundSpace(settings, draft.Seed, replaced?.Id ?? 0, replaced?.Layout.Group ?? 0);
            await plans.CheckAsync(refound, Consistency.Local, cancellation);
            var (original, lastWrite, format) =
                await BlockingThreads.RunAsync(() => ReceiveAsync(name, backup, draft, options, cancellation));
            await RequireFormatAsync(name, format, cancellation);
            refound = refound with { SavedAtUnixMs = original == name ? lastWrite?.ToUnixTimeMilliseconds() ?? 0 : null };

            // The replaced space may have moved during the upload.
            plan = await plans.ReadAsync(Consistency.Linearizable, cancellation);
            var old = plan.Find(name);
            await (old is null ? Task.CompletedTask : retirement.RequirePossibleAsync(old, options.GoneNodes, cancellation));
            if (old is not null && LastUpload is not null && await LastUpload.RunAsync(old, cancellation) is { } unarchived)
            {
                logger.Warning("Space {0} is being replaced, but {1}.", name, unarchived);
            }

            await RecordAsync(refound, options);
            await (old is null ? Task.CompletedTask : retirement.ConfirmAsync(old, options.GoneNodes, cancellation));
        }

        logger.Info("Space {0} is restored from a backup.", name);
        await refounding.WaitUntilServedAsync(name, cancellation);
    }

    /// <summary>A space can move to any node, so the cluster must have the format of its data.</summary>
    private async Task RequireFormatAsync(string name, int format, CancellationToken cancellation)
    {
        var need = new FormatNeed($"the restore of space {name}", AuditedCall.Current?.Caller);
        if (await formats.RequireAsync(format, need, cancellation) is { } refusal)
        {
            throw Refusal(Code.Conflict, $"space '{name}' is not restored: {refusal}");
        }
    }

    private Task RecordAsync(RefoundSpace refound, SpaceRestoreOptions options)
    {
        var wasPaused = pause.Spaces.Contains(refound.Name);
        var isPaused = options.Paused ?? true;
        return plans.ChangeWithAsync(refound, isPaused == wasPaused ? null : isPaused, options.RateLimit);
    }

    /// <returns>The space's name in its backup, the time of its last write, and its log format.</returns>
    private static async Task<(string Original, DateTimeOffset? LastWrite, int Format)> ReceiveAsync(
        string name, Stream backup, SeedFiles.Draft draft, SpaceRestoreOptions options, CancellationToken cancellation)
    {
        try
        {
            await draft.ReplaceAsync(async write =>
            {
                for (var buffer = new byte[UploadPieceBytes]; await backup.ReadAsync(buffer, cancellation) is > 0 and var count;)
                {
                    await write(buffer.AsMemory(0, count));
                }
            });
            var source = RestoreSource.Of(new BackupFile(draft.FilePath).RequireEvents());
            var chosen = SpaceExtract.Choose(source.Spaces, options.FromSpace, name, options.Replace);
            await draft.ReplaceAsync(write => SpaceExtract.WriteAsync(source, chosen, write));
            var (lastWrite, format) = await draft.CompleteAsync();
            return (options.ExtractOf ?? chosen, lastWrite, format);
        }
        catch (FormatException wrong)
        {
            throw Refusal(Code.Invalid, wrong.Message.Replace(draft.FilePath, "the file", StringComparison.Ordinal));
        }
        catch (SeedFiles.NoRoomException full)
        {
            throw Refusal(Code.NoSpace, $"space '{name}' is not restored: {full.Message}");
        }
    }
}
