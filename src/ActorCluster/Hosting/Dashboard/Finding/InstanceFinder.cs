using ActorCluster.Access;
using ActorCluster.Core.Records;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Workflows;
using ActorCluster.Workflows;

namespace ActorCluster.Hosting.Dashboard.Finding;

/// <summary>
/// Finds an ID among workflows, entities and sagas. The instance with exactly that ID comes first, however old it is. The others are found
/// in a list of all instances, so only a user who may read all of them gets those.
/// </summary>
internal static class InstanceFinder
{
    private const int PerStep = 1000;
    private const int MaxSagaBytes = 1 << 20;

    public static async Task<FindStep> WorkflowsAsync(FindRequest request)
    {
        var id = request.Pattern.Text;
        List<object> hits = [];
        var exact = (await request.AskAsync<WorkflowFound>(new WorkflowQuery(id, WithPayloads: false))).Workflow;
        if (request.Cursor is null && exact is not null && request.MayRead(WorkflowPermissions.Of(exact.Name)))
        {
            hits.Add(HitOf(exact));
        }

        if (!request.MayRead(WorkflowPermissions.All))
        {
            return OnlyExact(hits);
        }

        var page = await request.AskAsync<WorkflowPage>(new WorkflowsQuery(PerStep) { WithPayloads = true, After = request.Cursor });
        hits.AddRange(page.Workflows.Where(each => each.Id != id && Mentions(each, request.Pattern)).Select(HitOf));
        return new(hits, page.Workflows.Count, page.Next) { ReachedUnixMs = page.Workflows.Min(each => (long?)each.CreatedUnixMs) };
    }

    public static async Task<FindStep> EntitiesAsync(FindRequest request)
    {
        var id = request.Pattern.Text;
        List<object> hits = [];
        var isEntityId = WorkflowNames.CheckEntityId(id) is null;
        if (request.Cursor is null && isEntityId && request.MayRead(WorkflowPermissions.Of($"@{WorkflowNames.EntityName(id)}")))
        {
            hits.AddRange((await request.AskAsync<EntityPage>(new EntityQuery(id, WithState: false))).Entities.Select(HitOf));
        }

        if (!request.MayRead(WorkflowPermissions.All))
        {
            return OnlyExact(hits);
        }

        var page = await request.AskAsync<EntityPage>(new EntitiesQuery(PerStep) { WithStateless = true, After = request.Cursor });
        hits.AddRange(page.Entities.Where(each => each.Id != id && request.Pattern.IsIn(each.Id)).Select(HitOf));
        return new(hits, page.Entities.Count, page.Next);
    }

    public static async Task<FindStep> SagasAsync(FindRequest request)
    {
        var id = request.Pattern.Text;
        List<object> hits = [];
        var exact = ((await request.ReadAsync(new SagaQuery(id))).Result as SagaQueryResult)?.Saga;
        if (request.Cursor is null && exact is not null && request.MayRead(NamedPermissions.SagasOf(exact.Definition)))
        {
            hits.Add(HitOf(exact));
        }

        if (!request.MayRead(NamedPermissions.SagasOf(definition: null)))
        {
            return OnlyExact(hits);
        }

        var query = new SagasQuery(Status: null, PerStep) { IsNewestFirst = true, MaxBytes = MaxSagaBytes, After = request.Cursor };
        var page = await request.AskAsync<SagasQueryResult>(query);
        hits.AddRange(page.Sagas.Where(each => each.Id != id && Mentions(each, request.Pattern)).Select(HitOf));
        return new(hits, page.Sagas.Count, page.Next) { ReachedUnixMs = page.Sagas.Min(each => (long?)each.StartedUnixMs) };
    }

    private static FindStep OnlyExact(List<object> hits) => new(hits, Scanned: 0, Cursor: null) { IsRestricted = true };

    private static bool Mentions(WorkflowInfo workflow, TextPattern id) => id.IsIn(workflow.Id) || id.IsIn(workflow.Input);

    private static bool Mentions(SagaState saga, TextPattern id) => id.IsIn(saga.Id) || id.IsIn(saga.Input.Span);

    private static object HitOf(WorkflowInfo workflow) => new
    {
        workflow.Id,
        workflow.Name,
        status = Words.Of(workflow.Status),
        atUnixMs = workflow.CreatedUnixMs,
        reason = workflow.Failure?.Message,
    };

    private static object HitOf(EntityInfo entity) => new { entity.Id, atUnixMs = entity.UpdatedUnixMs };

    private static object HitOf(SagaState saga) =>
        new { saga.Id, name = saga.Definition, status = Words.Of(saga.Status), atUnixMs = saga.StartedUnixMs };
}
