using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>
/// The only list of the safer rules that could break a released program. A host gets them by naming a release in
/// <c>AddActorClusterService</c>. The manual has the same list in reference/earlier-defaults.md.
/// </summary>
internal sealed record NewDefaults(ReleaseDefaults Release)
{
    private static readonly NewDefaults None = new(ReleaseDefaults.V0_9);

    /// <summary>A worker refuses a stored value whose class seems to have a renamed member.</summary>
    public bool ChecksRenames => Release >= ReleaseDefaults.V0_10;

    /// <summary>The highest running <c>HasCodeVersion</c> keeps a table, and no strict wait accepts a lower version's rows.</summary>
    public bool OrdersCodeVersions => Release >= ReleaseDefaults.V0_10;

    /// <summary>A database's error without a known code stops a table, instead of parking the streams that it was writing.</summary>
    public bool TakesUnknownErrorsForOutages => Release >= ReleaseDefaults.V0_10;

    /// <summary>A silent instance loses its workflows' items and its open transactions.</summary>
    public bool ExpiresSilence => Release >= ReleaseDefaults.V0_10;

    /// <summary>Handlers, the worker and tables stop after the web server has finished its requests, instead of before.</summary>
    public bool StopsAfterRequests => Release >= ReleaseDefaults.V0_10;

    /// <summary>Handlers and the worker wait only a short time for the last requests, and that time does not shorten their own.</summary>
    public bool LimitsWaitForRequests => Release >= ReleaseDefaults.V0_11;

    /// <summary>The client refuses to change an aggregate without a decision, and to put a declared event into another topic.</summary>
    public bool RefusesUncheckedAppends => Release >= ReleaseDefaults.V0_10;

    /// <summary>A handler cannot erase the stream of its own event outside its commit.</summary>
    public bool RefusesOwnErasure => Release >= ReleaseDefaults.V0_10;

    /// <summary>The start fails unless each registered aggregate takes or ignores each of its declared events.</summary>
    public bool RequiresEachEvent => Release >= ReleaseDefaults.V0_10;

    /// <summary>The start fails if an activity needs a service that is not registered.</summary>
    public bool RequiresServicesOfActivities => Release >= ReleaseDefaults.V0_10;

    /// <summary>The start fails if a registration of several versions of a task cannot run again, instead of a warning.</summary>
    public bool RequiresRepeatableRegistration => Release >= ReleaseDefaults.V0_10;

    /// <summary>A wait of the test clock throws if a workflow is stuck.</summary>
    public bool FailsTestsAtStuckWorkflows => Release >= ReleaseDefaults.V0_10;

    /// <summary>A typed call or a task's result is refused if its declared type would lose a part of it, instead of a warning.</summary>
    public bool RefusesLossyTypedValues => Release >= ReleaseDefaults.V0_11;

    /// <summary>A workflow's infinite timeout or timer waits, instead of ending at once.</summary>
    public bool WaitsWithoutTimeout => Release >= ReleaseDefaults.V0_11;

    /// <summary>A replay compares the stream of each update, and not only its topic.</summary>
    public bool ComparesStreamsOfUpdates => Release >= ReleaseDefaults.V0_11;

    /// <summary>A wait of the test clock throws if a workflow has failed, or if a handler keeps failing.</summary>
    public bool FailsTestsAtFailures => Release >= ReleaseDefaults.V0_11;

    /// <summary>The service's period for completed workflows also covers canceled ones.</summary>
    public bool ExpiresCanceledWorkflows => Release >= ReleaseDefaults.V0_11;

    /// <summary>
    /// Only a declared exception of a decision is a refusal, and gets a 4xx status. A workflow waits for the fix of any other. A decision
    /// that throws dooms its commit.
    /// </summary>
    public bool DeclaresRefusals => Release >= ReleaseDefaults.V0_11;

    /// <summary>
    /// The guards apply to each class that is used as an aggregate. They also refuse a subclass's <c>Apply</c>, a delayed event, and
    /// another aggregate's typed ID. The defaults of 0.10 warn of those.
    /// </summary>
    public GuardLevel Guards =>
        Release >= ReleaseDefaults.V0_11 ? GuardLevel.Everywhere : RefusesUncheckedAppends ? GuardLevel.Registered : GuardLevel.Off;

    /// <summary>The cluster remembers the service's contract. A start and a check refuse an undeclared change of a meaning.</summary>
    public bool ComparesContracts => Release >= ReleaseDefaults.V0_11;

    /// <summary>An instance is unready until the cluster has accepted its contract, its consumers and its worker.</summary>
    public bool WaitsForAcceptance => Release >= ReleaseDefaults.V0_11;

    /// <summary>A decision first runs on the cached state, and its commit confirms that.</summary>
    public bool DecidesWithoutRead => Release >= ReleaseDefaults.V0_11;

    /// <summary>A workflow's code goes on with a decision's result before the commit. That turn counts only with the commit.</summary>
    public bool RunsTurnAfterDecisionEarly => Release >= ReleaseDefaults.V0_11;

    /// <summary>A test's fault mode also runs decisions twice.</summary>
    public bool RepeatsDecisionsInFaultMode => Release >= ReleaseDefaults.V0_11;

    /// <summary>
    /// The number that the cluster stores with each workflow that begins in this host. From 10 on, the message IDs of an instance's events
    /// depend on its space. It also waits for the fix of a refused commit, an unreadable signal or a foreign await, and after a cancel it
    /// takes only steps that are marked as cleanup. It takes no step in the scope of another space. From 11 on, the nodes give it the
    /// newest version when it continues as new.
    /// </summary>
    public int ForWorkflows => Release >= ReleaseDefaults.V0_10 ? (int)Release : 0;

    /// <summary>The log format that the service asks for; 0 if the nodes agree on its format by themselves.</summary>
    public int NeededFormat => Release >= ReleaseDefaults.V0_11 ? (int)Release : 0;

    public static NewDefaults Of(IServiceProvider services) => services.GetService<NewDefaults>() ?? None;

    public override string ToString() => $"0.{(int)Release}";
}
