using System.Linq.Expressions;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Query;
using static ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying.ExpressionNodes;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;

/// <summary>
/// Makes a query treat <see cref="TimeColumns">times that are text</see> as .NET does. Each replacement has the same result for any
/// <see cref="DateTimeOffset"/>, so it does not matter here from which column a time comes:
/// <code>
/// visit.At &lt; now             EF.Property(visit, "At_Utc") &lt; now    the column of instants, which an index can serve
/// OrderBy(call => call.At)   OrderBy(call => Instant(call.At))     anywhere else, the instant is computed from the text
/// visit.At.Hour              visit.At.DateTime.Hour                the hour at the time's own offset
/// visit.At.ToOffset(zone)    InMemory(visit.At).ToOffset(zone)     a provider would take the text for a time
/// </code>
/// </summary>
internal sealed class TimeUses(IReadOnlyModel model) : ExpressionVisitor
{
    private static readonly HashSet<string> s_ofClock =
        ["Year", "Month", "Day", "Hour", "Minute", "Second", "Date", "DayOfWeek", "DayOfYear"];

    private static readonly HashSet<string> s_ofInstant =
        ["Equals", "Compare", "CompareTo", "LocalDateTime", "UtcTicks", "ToUnixTimeSeconds", "ToUnixTimeMilliseconds"];

    /// <summary>Months and years are missing, because their length depends on the local date.</summary>
    private static readonly HashSet<string> s_shifts =
        ["Add", "Subtract", "AddDays", "AddHours", "AddMinutes", "AddSeconds", "AddMilliseconds", "AddMicroseconds", "AddTicks"];

    private static readonly HashSet<string> s_ofWholeItems = ["Min", "Max", "Distinct", "Union", "Intersect", "Except", "Contains"];

    private readonly List<IReadOnlyTypeBase> _parts = [.. model.GetEntityTypes().SelectMany(AggregateModel.PartsOf)];

    /// <summary>Inside a selector, a method of the application may get a time, and must see its offset.</summary>
    private bool _isSelecting;

    /// <summary>EF Core adds a table's query filters to a query after its interceptors have run.</summary>
    public static void RewriteFiltersOf(IMutableEntityType table)
    {
        foreach (var filter in table.GetDeclaredQueryFilters().ToList())
        {
            var rewritten = (LambdaExpression?)new TimeUses(table.Model).Visit(filter.Expression);
            if (filter.Key is { } name)
            {
                table.SetQueryFilter(name, rewritten);
            }
            else
            {
                table.SetQueryFilter(rewritten);
            }
        }
    }

    protected override Expression VisitBinary(BinaryExpression node)
    {
        if (node.NodeType is ExpressionType.Equal or ExpressionType.NotEqual)
        {
            RefuseWholeObjects(node.Left, node.Right);
        }

        if (node.NodeType == ExpressionType.Coalesce || !IsTime(node.Left.Type))
        {
            return base.VisitBinary(node);
        }

        // Two times are compared or subtracted. Otherwise a duration moves one, and the result keeps its offset.
        return IsTime(node.Right.Type)
            ? node.Update(InstantOf(node.Left), conversion: null, InstantOf(node.Right))
            : node.Update(InMemory(node.Left), conversion: null, Visit(node.Right));
    }

    protected override Expression VisitMember(MemberExpression node)
    {
        var name = node.Member.Name;
        var isTranslatedForText = name is nameof(DateTimeOffset.DateTime) or nameof(DateTimeOffset.UtcDateTime);
        if (node.Expression is not { } time || time.Type != typeof(DateTimeOffset) || isTranslatedForText)
        {
            return base.VisitMember(node);
        }

        if (s_ofClock.Contains(name))
        {
            var clock = Expression.Property(Visit(time), typeof(DateTimeOffset).GetProperty(nameof(DateTimeOffset.DateTime))!);
            return Expression.Property(clock, typeof(DateTime).GetProperty(name)!);
        }

        return node.Update(s_ofInstant.Contains(name) ? InstantOf(time) : InMemory(time));
    }

    protected override Expression VisitMethodCall(MethodCallExpression node)
    {
        var owner = node.Method.DeclaringType!;
        if (owner == typeof(Queryable) || owner == typeof(Enumerable))
        {
            return VisitOperator(node);
        }

        if (node is { Method.Name: "Contains", Object: { } list, Arguments: [var item] } && IsTime(item.Type) && IsListOf(item.Type, list))
        {
            return VisitOperator(Expression.Call(typeof(Enumerable), nameof(Enumerable.Contains), [item.Type], list, item));
        }

        if (node is { Method.Name: nameof(Equals), Object: { } left, Arguments: [var right] })
        {
            RefuseWholeObjects(left, right);
        }

        if (node is { Method.Name: nameof(DateTimeOffset.ToUniversalTime), Object: { } local } && IsTime(owner))
        {
            return Expression.Call(typeof(TimeTranslator), nameof(TimeTranslator.InUtc), typeArguments: null, InstantOf(local));
        }

        var subtractsTime = node is { Method.Name: nameof(DateTimeOffset.Subtract), Arguments: [var other] } && IsTime(other.Type);
        var needsOnlyInstants = (IsTime(owner) || owner == typeof(object)) && (subtractsTime || s_ofInstant.Contains(node.Method.Name));
        if (needsOnlyInstants)
        {
            return node.Update(node.Object is null ? null : InstantOf(node.Object), node.Arguments.Select(InstantOf));
        }

        return node.Object is { } time && IsTime(time.Type) && node.Method.Name != nameof(Nullable<>.GetValueOrDefault)
            ? node.Update(InMemory(node.Object), Visit(node.Arguments))
            : VisitOtherMethod(node);
    }

    private static bool IsTime(Type type) => StoredFields.Plain(type) == typeof(DateTimeOffset);

    private static bool IsListOf(Type item, Expression list) => list.Type.IsAssignableTo(typeof(IEnumerable<>).MakeGenericType(item));

    /// <summary>A constant or a variable of the caller takes the form of the column that it meets.</summary>
    private static bool IsIndependentOfRows(Expression node) =>
        !Of(node).Exists(part => part is ParameterExpression or QueryRootExpression);

    private static MethodCallExpression Mark(string name, Expression time) =>
        Expression.Call(typeof(TimeTranslator), name, [time.Type], time);

    /// <summary>Calls an operator such as <c>Select</c> with <c>time => Instant(time)</c>.</summary>
    private static MethodCallExpression CallWithInstants(Type operators, string name, Expression times, Type item)
    {
        var time = Expression.Parameter(item, "time");
        var instant = Expression.Lambda(Mark(nameof(TimeTranslator.Instant), time), time);
        return Expression.Call(operators, name, [item, item], times, instant);
    }

    private Expression InMemory(Expression time) => IsIndependentOfRows(time) ? time : Mark(nameof(TimeTranslator.InMemory), Visit(time));

    /// <summary>The database would compare the text of an object's time, and so tell two offsets of one instant apart.</summary>
    private void RefuseWholeObjects(Expression left, Expression right)
    {
        var type = StoredFields.Plain(left.Type);
        var isNullTest = new[] { left, right }.Any(side => WithoutCasts(side) is ConstantExpression { Value: null });
        var objects = _parts.OfType<IReadOnlyComplexType>().Where(part => part.ClrType == type);
        if (!isNullTest && objects.SelectMany(AggregateModel.PartsOf).Any(TimeColumns.AreIn))
        {
            throw new InvalidOperationException(
                $"{type.Name} has a DateTimeOffset, so the database cannot compare it as a whole: compare its members");
        }
    }

    /// <summary>A provider may translate it, as it does <c>EF.Functions.Greatest</c> or a list's <c>IndexOf</c>.</summary>
    private MethodCallExpression VisitOtherMethod(MethodCallExpression call)
    {
        var isOfDatabase = !_isSelecting || call.Arguments.Any(argument => argument.Type == typeof(DbFunctions));
        var searchesList = call.Method.Name.EndsWith("IndexOf", StringComparison.Ordinal);
        return call.Update(call.Object is null ? null : OperandOf(call.Object), call.Arguments.Select(OperandOf));

        Expression OperandOf(Expression operand)
        {
            if (searchesList && (IsListOf(typeof(DateTimeOffset), operand) || IsListOf(typeof(DateTimeOffset?), operand)))
            {
                return InMemory(operand);
            }

            return isOfDatabase ? InstantOf(operand) : Visit(operand);
        }
    }

    private MethodCallExpression VisitOperator(MethodCallExpression call)
    {
        var name = call.Method.Name;
        var operators = call.Method.DeclaringType!;
        var item = call.Method.GetGenericArguments().FirstOrDefault();
        var hasTimes = item is not null && IsTime(item);
        if (hasTimes && name is "Order" or "OrderDescending" && call.Arguments is [var times])
        {
            return CallWithInstants(operators, name.Replace("Order", "OrderBy", StringComparison.Ordinal), Visit(times), item!);
        }

        if (hasTimes && name is "Union" or "Intersect" or "Except" && call.Arguments.Count(IsIndependentOfRows) == 1)
        {
            // EF Core would send the caller's times in another form than the instants have.
            throw new InvalidOperationException($"{name} cannot combine a table's times with a list of yours: use Where and Contains");
        }

        return call.Update(@object: null, call.Method.GetParameters().Zip(call.Arguments, (parameter, argument) =>
        {
            if (WithoutCasts(argument) is LambdaExpression lambda)
            {
                var rewritten = VisitLambdaOf(name, parameter.Name!, lambda);
                return argument.NodeType == ExpressionType.Quote ? Expression.Quote(rewritten) : rewritten;
            }

            if (!hasTimes || !s_ofWholeItems.Contains(name) || IsIndependentOfRows(argument))
            {
                return Visit(argument);
            }

            return IsTime(argument.Type) ? InstantOf(argument) : InstantsOf(argument, operators, item!);
        }));
    }

    private Expression InstantsOf(Expression times, Type operators, Type item) =>
        times is NewArrayExpression ? InstantOf(times) : CallWithInstants(operators, nameof(Enumerable.Select), Visit(times), item);

    private LambdaExpression VisitLambdaOf(string operatorName, string parameter, LambdaExpression lambda)
    {
        // A dictionary or a lookup is built in memory, and shows its keys.
        var isBuiltInMemory = operatorName.StartsWith("To", StringComparison.Ordinal);
        var givesKey = parameter.EndsWith("keySelector", StringComparison.OrdinalIgnoreCase) || operatorName is "Min" or "Max";
        var isCompared = givesKey && !isBuiltInMemory;
        var wasSelecting = _isSelecting;

        // A condition inside a selector may run in memory too.
        _isSelecting |= !isCompared && parameter.EndsWith("selector", StringComparison.OrdinalIgnoreCase);
        var body = isCompared ? InstantOf(lambda.Body) : Visit(lambda.Body);
        _isSelecting = wasSelecting;
        return Expression.Lambda(lambda.Type, body, lambda.Parameters);
    }

    /// <summary>Takes a value that is compared: a time, a composite key, or anything else. The mark goes as deep as it can.</summary>
    private Expression InstantOf(Expression node) => node switch
    {
        _ when IsIndependentOfRows(node) => node,
        NewExpression key => key.Update(key.Arguments.Select(InstantOf)),
        NewArrayExpression listed => listed.Update(listed.Expressions.Select(InstantOf)),
        MemberInitExpression key => key.Update(key.NewExpression, key.Bindings.Select(InstantOf)),
        UnaryExpression { NodeType: ExpressionType.Convert } cast when IsTime(cast.Operand.Type) => cast.Update(InstantOf(cast.Operand)),
        _ when !IsTime(node.Type) && !IsUntypedTime(node) => Visit(node),
        MemberExpression { Expression: { } nullable } value when IsTime(nullable.Type) => value.Update(InstantOf(nullable)),
        ConditionalExpression choice => choice.Update(Visit(choice.Test), InstantOf(choice.IfTrue), InstantOf(choice.IfFalse)),
        BinaryExpression shiftOrCoalesce when IsTime(shiftOrCoalesce.Left.Type) =>
            shiftOrCoalesce.Update(InstantOf(shiftOrCoalesce.Left), conversion: null, InstantOf(shiftOrCoalesce.Right)),
        MethodCallExpression { Object: { } time } shift when IsTime(time.Type) && s_shifts.Contains(shift.Method.Name) =>
            shift.Update(InstantOf(time), Visit(shift.Arguments)),
        _ => InstantColumnOf(node) ?? Mark(nameof(TimeTranslator.Instant), Visit(node)),
    };

    private MemberBinding InstantOf(MemberBinding binding) =>
        binding is MemberAssignment member ? member.Update(InstantOf(member.Expression)) : binding;

    /// <summary>A sort by a name that the caller chooses reads <c>EF.Property&lt;object&gt;(row, name)</c>.</summary>
    private bool IsUntypedTime(Expression node) => node is MethodCallExpression && MemberOf(node) is var (owner, name)
        && _parts.Exists(part => part.ClrType == owner.Type && TimeColumns.IsText(part.FindProperty(name)?.GetValueConverter()));

    /// <returns>Null unless the time is read from a row, and a column has its instant.</returns>
    private Expression? InstantColumnOf(Expression time)
    {
        List<string> path = [];
        for (var step = MemberOf(time); step is var (owner, name); step = MemberOf(owner))
        {
            path.Insert(0, name);
            var isAlsoNested = _parts.Exists(part => part is IReadOnlyComplexType && part.ClrType == owner.Type);
            var isRow = owner is ParameterExpression or MemberExpression && !isAlsoNested;
            if (!isRow || model.FindEntityType(owner.Type) is not { } entity)
            {
                continue;
            }

            if (entity.FindProperty(TimeColumns.InstantNameOf(path)) is { } column && column.IsShadowProperty())
            {
                return Expression.Call(typeof(EF), nameof(EF.Property), [time.Type], Visit(owner), Expression.Constant(column.Name));
            }

            var table = AggregateModel.TableOf(entity);
            var isInUtc = table is not null && !AggregateModel.PartsOf(table).Any(TimeColumns.AreIn);
            return isInUtc ? Visit(time) : null;
        }

        return null;
    }
}
