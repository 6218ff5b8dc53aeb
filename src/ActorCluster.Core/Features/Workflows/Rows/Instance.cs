using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Records;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>How far a cancellation has come. The numbers are stored.</summary>
internal enum CancelStage : byte
{
    None,

    /// <summary>The code first reads the events that came earlier.</summary>
    Requested,

    /// <summary>The activities have failed, and the children are being canceled.</summary>
    Interrupted,

    /// <summary>The code has been sent <see cref="WorkflowNames.Cancel"/>.</summary>
    Raised,
}

/// <summary>Which failures a rewind removes besides those after the last action. The numbers are stored.</summary>
internal enum RewindReach : byte
{
    None,

    /// <summary>The unhandled ones that the instance's own failure quotes.</summary>
    Quoted,

    /// <summary>All that seem unhandled.</summary>
    Unhandled,
}

/// <summary>The small row of a workflow instance, which every event rewrites.</summary>
internal sealed class Instance(string id, string name)
{
    /// <summary>An <see cref="EarliestTurnUnixMs"/> that is further ahead comes from a clock that has been set back since.</summary>
    private const long MaxTurnLeadMs = 60_000;

    public string Id => id;

    public string Name => name;

    public string? Version { get; set; }

    /// <summary>Changes with each start and continue-as-new, so that late results of an earlier execution are dropped.</summary>
    public string ExecutionId { get; set; } = "";

    public WorkflowStatus Status { get; set; }

    public long CreatedUnixMs { get; init; }

    public long UpdatedUnixMs { get; set; }

    public long StartAtUnixMs { get; set; }

    public long EndedUnixMs { get; set; }

    public WorkflowSender? Parent { get; set; }

    public bool HasHadTurn { get; set; }

    public long Rewinds { get; set; }

    /// <summary>The execution's activities, children and waits for states that have no result yet.</summary>
    public long OpenTasks { get; set; }

    /// <summary>Whether the execution has had timers, children or waits for states, which its end must remove.</summary>
    public bool HasWaits { get; set; }

    /// <summary>Whether the inbox has more than results that may wait for the rest of their fan-out.</summary>
    public bool HasUrgentEvents { get; set; }

    /// <summary>The entities that the execution has locked or waits to lock. A failed execution keeps the list, but no lock.</summary>
    public List<string> Locks { get; private init; } = [];

    /// <summary>0 if there is no custom status.</summary>
    public long CustomStatusHash { get; set; }

    /// <summary>The worker's trace span for the execution, which later turns continue.</summary>
    public WorkflowEvent? TraceSpan { get; set; }

    /// <summary>The instance's place in the feed; 0 if it has none.</summary>
    public long Change { get; set; }

    public Mailbox Inbox { get; } = new(id, 0);

    public History History { get; } = new(id);

    /// <summary>See <see cref="Format6Instances"/>.</summary>
    public bool IsFromFormat6 { get; set; }

    /// <summary>Also true for earlier formats. See <see cref="Format7Instances"/>.</summary>
    public bool IsFromFormat7 { get; set; }

    /// <summary>Names the rules under which its execution has begun.</summary>
    public int Defaults { get; set; }

    public EarlierInstanceRules Earlier => new(Defaults);

    /// <summary>Whether each lease of its first turn gives it the <see cref="Rules.CurrentVersion"/>.</summary>
    public bool TakesCurrentVersion { get; set; }

    /// <summary>The hash of the last action's input if that action is a commit, and otherwise 0.</summary>
    public long LastCommitHash { get; set; }

    /// <summary>The worker whose code has made that commit.</summary>
    public long LastCommitWorker { get; set; }

    /// <summary>The <see cref="Totals.NextNumber"/> at which its guarded attempts began to fail; 0 after a success.</summary>
    public long FailingSince { get; set; }

    /// <summary>The number of the latest of those failures. It is stored only with <see cref="FailingSince"/>.</summary>
    public long LastFailure { get; set; }

    /// <summary>Whether it has replaced an instance with the same ID, workflow and input, as a restart or a child's retry does.</summary>
    public bool IsRepeat { get; set; }

    /// <summary>No turn of the execution shows its code an earlier time. It is 0 in an ID's first execution.</summary>
    public long EarliestTurnUnixMs { get; private set; }

    public FlowClass Flow { get; set; } = FlowClass.Default;

    /// <summary>Whether it was started or rewound, and has not passed its workflow's limit yet.</summary>
    public bool NeedsSlot { get; set; }

    /// <summary>Whether that limit counts it as running.</summary>
    public bool HoldsSlot { get; set; }

    /// <summary>The task hub under which it was started; empty for none.</summary>
    public string Hub { get; set; } = "";

    /// <summary>Above the numbers of all actions in the history; 0 if that is not known.</summary>
    public long NextTask { get; set; }

    /// <summary>The instance under which <see cref="WorkflowTables.Descendants"/> lists this one.</summary>
    public string? Ancestor { get; set; }

    public bool HasDescendants { get; set; }

    public CancelStage Cancel { get; set; }

    public string? CancelReason { get; set; }

    /// <summary>Actions from this number on are the code's reaction to the cancellation.</summary>
    public long FirstTaskAfterCancel { get; set; }

    /// <summary>The reach of a rewind that no replay has confirmed yet.</summary>
    public RewindReach TentativeRewind { get; set; }

    /// <summary>The history and then the inbox, as they were before a tentative rewind. No ID has a control character.</summary>
    public History BeforeRewind { get; } = new(id + '\u0001');

    /// <summary>The row ends before these fields unless one of them is set.</summary>
    private bool HasOptionalFields => !IsFromFormat6 || NextTask != 0 || Ancestor is not null || HasDescendants
        || Cancel != CancelStage.None || TentativeRewind != RewindReach.None;

    public static Instance Decode(string id, byte[] row)
    {
        var reader = new CompactReader(row);
        var instance = new Instance(id, reader.Text())
        {
            Version = reader.OptionalText(),
            ExecutionId = reader.Text(),
            Status = (WorkflowStatus)reader.Octet(),
            CreatedUnixMs = reader.Number(),
            UpdatedUnixMs = reader.Number(),
            StartAtUnixMs = reader.Number(),
            EndedUnixMs = reader.Number(),
            Rewinds = reader.Number(),
            OpenTasks = reader.Number(),
            CustomStatusHash = reader.Number(),
            Change = reader.Number(),
            HasHadTurn = reader.Flag(),
            HasWaits = reader.Flag(),
            HasUrgentEvents = reader.Flag(),
            Parent = reader.Flag() ? EventCoding.ReadSender(ref reader) : null,
            TraceSpan = reader.Flag() ? EventCoding.Read(ref reader) : null,
            Locks = [.. reader.Texts()],
        };
        instance.Inbox.Read(ref reader);
        instance.History.Read(ref reader);
        instance.IsFromFormat6 = reader.IsAtEnd;
        if (!reader.IsAtEnd)
        {
            instance.ReadOptionalFields(ref reader);
        }

        instance.IsFromFormat7 = reader.IsAtEnd;
        if (!reader.IsAtEnd)
        {
            instance.TakesCurrentVersion = reader.Flag();
            instance.LastCommitHash = reader.Number();
            instance.LastCommitWorker = reader.Number();
            instance.Flow = FlowClass.Read(ref reader);
            instance.NeedsSlot = reader.Flag();
            instance.HoldsSlot = reader.Flag();
            instance.Defaults = reader.IsAtEnd ? 0 : (int)reader.Number();
            instance.FailingSince = reader.IsAtEnd ? 0 : reader.Number();
            instance.LastFailure = reader.IsAtEnd ? 0 : reader.Number();
            instance.IsRepeat = !reader.IsAtEnd && reader.Flag();
            instance.EarliestTurnUnixMs = reader.IsAtEnd ? 0 : reader.Number();
        }

        return instance;
    }

    /// <summary>The rule for a version that this instance's start or one of its actions has named.</summary>
    public VersionRule RuleOf(string version) => this.EnforcesVersions && version != "" ? VersionRule.Named : VersionRule.Lenient;

    /// <summary>
    /// The worker that runs an execution's first turn decides its defaults. A child's are no later than its parent's, so that work in
    /// flight ends as it began. A row of format 7 has no place for them.
    /// </summary>
    public int DefaultsOn(Worker worker, Func<string, Instance?> find)
    {
        if (History.Events != 0 || IsFromFormat7)
        {
            return Defaults;
        }

        var parent = worker.Defaults == 0 || Parent is null ? null : find(Parent.Id);
        return Math.Min(worker.Defaults, parent?.Defaults ?? worker.Defaults);
    }

    /// <summary>The time that the code sees in a turn that begins at a time of the log.</summary>
    public long TurnTimeAt(long unixMs) => EarliestTurnUnixMs - unixMs is > 0 and <= MaxTurnLeadMs ? EarliestTurnUnixMs : unixMs;

    /// <summary>
    /// Puts the turns of the execution that begins now after all turns of the ID's previous one. The SDKs derive GUIDs and the IDs of
    /// children from the instance's ID, the turn's time and a counter that each execution begins again. So two rounds in one millisecond
    /// would get the same ones. A row of format 7 has no place for this time.
    /// </summary>
    public void FollowTurnsOf(Instance previous, long nowUnixMs) =>
        EarliestTurnUnixMs = IsFromFormat7 ? 0 : previous.TurnTimeAt(nowUnixMs) + 1;

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Expect(160);
        writer.Text(name);
        writer.OptionalText(Version);
        writer.Text(ExecutionId);
        writer.Octet((byte)Status);
        writer.Numbers(CreatedUnixMs, UpdatedUnixMs, StartAtUnixMs, EndedUnixMs, Rewinds, OpenTasks, CustomStatusHash, Change);
        writer.Flag(HasHadTurn);
        writer.Flag(HasWaits);
        writer.Flag(HasUrgentEvents);
        writer.Optional(Parent, EventCoding.WriteSender);
        writer.Optional(TraceSpan, EventCoding.Write);
        writer.Texts(Locks);
        Inbox.Write(writer);
        History.Write(writer);
        if (HasOptionalFields)
        {
            WriteOptionalFields(writer);
        }

        if (!IsFromFormat7)
        {
            writer.Flag(TakesCurrentVersion);
            writer.Numbers(LastCommitHash, LastCommitWorker);
            Flow.Write(writer);
            writer.Flag(NeedsSlot);
            writer.Flag(HoldsSlot);
        }

        var hasPredecessor = IsRepeat || EarliestTurnUnixMs != 0;
        if (Defaults != 0 || FailingSince != 0 || hasPredecessor)
        {
            writer.Number(Defaults);
        }

        if (FailingSince != 0 || hasPredecessor)
        {
            writer.Numbers(FailingSince, LastFailure);
        }

        if (hasPredecessor)
        {
            writer.Flag(IsRepeat);
        }

        if (EarliestTurnUnixMs != 0)
        {
            writer.Number(EarliestTurnUnixMs);
        }

        return writer.Written;
    }

    private void ReadOptionalFields(ref CompactReader reader)
    {
        IsFromFormat6 = !reader.Flag();
        Hub = reader.Text();
        NextTask = reader.Number();
        Ancestor = reader.OptionalText();
        HasDescendants = reader.Flag();
        Cancel = reader.Choice<CancelStage>();
        CancelReason = reader.OptionalText();
        FirstTaskAfterCancel = reader.Number();
        TentativeRewind = reader.Choice<RewindReach>();
        BeforeRewind.Read(ref reader);
    }

    private void WriteOptionalFields(RecordWriter writer)
    {
        writer.Flag(!IsFromFormat6);
        writer.Text(Hub);
        writer.Number(NextTask);
        writer.OptionalText(Ancestor);
        writer.Flag(HasDescendants);
        writer.Octet((byte)Cancel);
        writer.OptionalText(CancelReason);
        writer.Number(FirstTaskAfterCancel);
        writer.Octet((byte)TentativeRewind);
        BeforeRewind.Write(writer);
    }
}
