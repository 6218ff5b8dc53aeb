namespace ActorCluster.Archive.Handovers;

/// <summary>The names are a stored format.</summary>
internal enum HandoverStage
{
    /// <summary>The predecessor may take writes. A log without steps, as each of 0.9.0, is at this stage.</summary>
    Serving,

    /// <summary>A successor asks.</summary>
    Requested,

    /// <summary>The predecessor has seen the request.</summary>
    Uploading,

    /// <summary>The archive has all acknowledged writes, and the predecessor takes no more.</summary>
    Released,

    /// <summary>One successor is restoring those writes. The predecessor can still resume.</summary>
    Restoring,

    /// <summary>The predecessor never resumes.</summary>
    Taken,

    /// <summary>The same as <see cref="Released"/>, but the predecessor's process has ended.</summary>
    Stopped,
}

internal enum UploadState
{
    NotBegun,
    Running,
    Complete,
    Failed,
}

/// <summary>The last step of a handover, as one instance sees it.</summary>
/// <param name="Stage">The step's stage.</param>
/// <param name="Successor">The instance that is restoring or has taken over; otherwise empty.</param>
/// <param name="SilentMs">For how long this instance has seen no further step, by its own monotonic clock.</param>
/// <param name="TimeoutMs">The longest timeout of the instances that take part.</param>
/// <param name="RenewAfterMs">How often this instance repeats its step while it works.</param>
internal readonly record struct HandoverView(HandoverStage Stage, string Successor, long SilentMs, long TimeoutMs, long RenewAfterMs)
{
    public bool HasExpired => SilentMs >= TimeoutMs;

    public bool IsRenewalDue => SilentMs >= RenewAfterMs;
}

/// <param name="IsAnnounced">Whether this process has written <see cref="HandoverStage.Serving"/>.</param>
/// <param name="Upload">The upload of the last writes. It begins by refusing further ones.</param>
/// <param name="IsStopping">Whether the process is at an orderly stop.</param>
internal readonly record struct PredecessorState(bool IsAnnounced, UploadState Upload, bool IsStopping);

/// <param name="Id">Random for each start.</param>
/// <param name="HasAsked">Whether it has seen a request that was not answered yet.</param>
/// <param name="HasBegun">Whether it has begun to restore.</param>
/// <param name="IsRestored">Whether it has the data on its disk.</param>
/// <param name="HasPredecessorEnded">Whether the predecessor has ended for good, or there is none.</param>
internal readonly record struct SuccessorState(string Id, bool HasAsked, bool HasBegun, bool IsRestored, bool HasPredecessorEnded);

/// <summary>
/// Decides each instance's next step in a handover. Steps are numbered objects, and a conditional write decides between two instances that
/// want the same number. No instance reads another's clock: it only measures how long the last step has been the last.
/// <code>
/// predecessor  Serving             Uploading  Released                     (ends)
/// successor             Requested                       Restoring  Taken
/// </code>
/// An instance repeats its step while it works. If the predecessor is silent, the successor writes Taken. If the successor is silent before
/// Taken, the predecessor writes Serving, and so does a successor whose start is canceled. Any other successor waits until the first one
/// is production or silent. Invariants:
/// <list type="number">
/// <item>A successor has every acknowledged write, unless it has written Taken after a silence.</item>
/// <item>After Released or Stopped, the predecessor takes a write only after a later Serving.</item>
/// <item>Only Taken follows Taken.</item>
/// </list>
/// </summary>
internal static class HandoverRule
{
    /// <returns>The step to write; null to wait.</returns>
    public static HandoverStage? OfPredecessor(HandoverView seen, PredecessorState own) => seen.Stage switch
    {
        HandoverStage.Taken => null,
        HandoverStage.Released or HandoverStage.Restoring => seen.HasExpired && !own.IsStopping ? HandoverStage.Serving : null,
        HandoverStage.Stopped => own.IsStopping ? null : HandoverStage.Serving,
        _ when own is { IsStopping: true, Upload: UploadState.Complete } => HandoverStage.Stopped,
        HandoverStage.Serving => own.IsAnnounced || own.IsStopping ? null : HandoverStage.Serving,
        _ => own.Upload switch
        {
            UploadState.Complete => HandoverStage.Released,

            // The successor must not start without writes that a live predecessor still has.
            UploadState.Failed => own.IsStopping ? null : HandoverStage.Serving,
            _ => seen.Stage == HandoverStage.Requested || seen.IsRenewalDue ? HandoverStage.Uploading : null,
        },
    };

    public static bool MustUpload(HandoverView seen) => seen.Stage is HandoverStage.Requested or HandoverStage.Uploading;

    /// <summary>An earlier process's Stopped may still be on its way to the store, until this one's Serving has taken its number.</summary>
    public static bool MayResume(HandoverView seen, PredecessorState own) =>
        seen.Stage == HandoverStage.Serving && own is { IsAnnounced: true, IsStopping: false, Upload: not UploadState.Running };

    /// <returns>The step to write; null to wait.</returns>
    public static HandoverStage? OfSuccessor(HandoverView seen, SuccessorState own) => seen.Stage switch
    {
        _ when MustGiveUp(seen, own) => null,
        HandoverStage.Restoring when own.IsRestored => HandoverStage.Taken,
        _ when seen.Successor == own.Id => seen.IsRenewalDue ? seen.Stage : null,
        HandoverStage.Taken => seen.HasExpired ? HandoverStage.Taken : null,
        _ when own.HasPredecessorEnded => HandoverStage.Taken,
        HandoverStage.Stopped => HandoverStage.Taken,
        HandoverStage.Serving => HandoverStage.Requested,
        HandoverStage.Released => HandoverStage.Restoring,
        HandoverStage.Restoring => seen.HasExpired ? HandoverStage.Restoring : null,
        _ => seen.HasExpired ? HandoverStage.Taken : null,
    };

    /// <summary>Whether a successor that gives up may write Serving. It leaves the restore of another successor alone.</summary>
    public static bool MayWithdraw(HandoverView seen, SuccessorState own) => seen.Stage switch
    {
        HandoverStage.Requested or HandoverStage.Uploading or HandoverStage.Released => own.HasAsked,
        HandoverStage.Restoring => seen.Successor == own.Id,
        _ => false,
    };

    /// <summary>A successor asks only once, because each request stops the predecessor's writes.</summary>
    public static bool MustGiveUp(HandoverView seen, SuccessorState own) =>
        own.HasBegun ? seen.Successor != own.Id : own.HasAsked && seen.Stage == HandoverStage.Serving;
}
